import PlatformKit
import Ring
import Testing

@testable import Images

struct PropertyProtectionsTests {
    private static let file = """
        # Licences are for administrators, and seen by all.
        [^license_]
        create = admin
        read = @
        update = admin,  librarian
        delete = !

        ; Nobody else knows of these.
        [hidden$]
        create: admin
        read: admin
        update: admin
        delete: admin
        [^open_]
        create = @
        read = @
        update = @
        delete = @
        """

    @Test func aNameThatTakesTooLongToMatchIsProtected() throws {
        let open = "create = @\nread = @\nupdate = @\ndelete = @\n"
        let protections = try PropertyProtections("[(a+)+$]\n\(open)[.*]\n\(open)")
        #expect(protections.allow(.read, "aaa!", for: nil))
        #expect(!protections.allow(.read, String(repeating: "a", count: 200) + "!", for: nil))
    }

    private func caller(_ roles: Set<String>) -> Caller {
        let thing = Caller.Named(id: "x", name: "x")
        return Caller(user: thing, domain: thing, scope: .nothing, roles: roles)
    }

    @Test func theFirstSectionThatFitsCounts() throws {
        let protections = try PropertyProtections(Self.file)
        for (operation, name, roles, isAllowed) in [
            (.create, "license_x", ["member"], false), (.create, "license_x", ["admin"], true),
            (.update, "license_x", ["librarian"], true), (.delete, "license_x", ["admin"], false),
            (.read, "license_hidden", ["member"], true), (.read, "is_hidden", ["member"], false),
            (.delete, "open_x", [], true), (.read, "other", ["admin"], false),
        ] as [(PropertyProtections.Operation, String, Set<String>, Bool)] {
            for _ in 0..<2 {
                #expect(protections.allow(operation, name, for: caller(roles)) == isAllowed, "\(operation) \(name)")
            }
        }
    }

    @Test(arguments: [
        "create = ADMIN", "Create: admin", "create = admin  # checked", "create = \"admin,other\"",
        "create = 'other', 'admin' ; both", "create = admin\r",
    ])
    func commonSpellingsAreRead(_ line: String) throws {
        let protections = try PropertyProtections("[^a #] # note\n\(line)\nread = \"@\"\nupdate = !\ndelete = !\n")
        #expect(protections.allow(.create, "a #", for: caller(["Admin"])))
        #expect(!protections.allow(.create, "a #", for: caller(["member"])))
        #expect(protections.allow(.read, "a #", for: caller([])))
        #expect(protections.problems.isEmpty)
    }

    @Test func unclearLinesAreReportedAndAllowNothingMore() throws {
        let protections = try PropertyProtections("[a]\ncreate = admin\ncreate = @\nread = x y\nupdate = !\ndelete = !")
        #expect(protections.problems.map { $0.prefix(7) } == ["line 3:", "line 4:"])
        #expect(protections.allow(.create, "a", for: caller(["admin"])))
        #expect(!protections.allow(.create, "a", for: caller(["member"])))
        #expect(!protections.allow(.read, "a", for: caller(["x"])))
    }

    @Test func whatIsNotUnderstoodIsRefused() {
        for text in ["create = admin", "[a]\ncreate = admin", "[(]", "[a]\nmake = @", "[a]\ncreate = @,admin", "x"] {
            #expect(throws: PropertyProtections.Malformed.self, "\(text)") { try PropertyProtections(text) }
        }
    }

    @Test func imagesAreShownAndChangedAccordingly() throws {
        let ask = try ImageCaller(protections: Self.file)
        func status(_ method: String, _ path: String, _ body: JSONValue, _ headers: String = "") throws -> UInt16 {
            try ask.status(method, path, body, headers: headers)
        }
        #expect(try status("POST", "/v2/images", ["license_x": "a"]) == 403)
        #expect(try status("POST", "/v2/images", ["other": "a"]) == 403)
        let image = try ask("POST", "/v2/images", ["open_x": "a"]).body
        #expect(image?["open_x"] == "a")
        let path = "/v2/images/\(image?["id"]?.string ?? "")"
        let patch = "Content-Type: application/openstack-images-v2.1-json-patch\r\n"
        for (step, expected) in [
            (["op": "add", "path": "/is_hidden", "value": "1"], 403),
            (["op": "replace", "path": "/open_x", "value": "b"], 200), (["op": "remove", "path": "/open_x"], 200),
        ] as [(JSONValue, UInt16)] {
            #expect(try status("PATCH", path, [step], patch) == expected, "\(step.text)")
        }
    }
}
