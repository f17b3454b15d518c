import Foundation
import HTTPClient
import JSON
import S3Protocol
import Testing

@testable import ObjectClient

@Suite struct ObjectTransferTests {
    private let object = ObjectEntry(
        location: S3Location(bucket: "b", key: ObjectKey("k")), modified: ObjectTime(seconds: 1),
        etag: String(repeating: "a", count: 32))

    private func filter(include: [String] = [], exclude: [String] = []) throws -> PathFilter {
        PathFilter(
            included: try include.map(PathFilter.Pattern.init(parsing:)),
            excluded: try exclude.map(PathFilter.Pattern.init(parsing:)))
    }

    private func endpoint(_ url: String = "http://127.0.0.1:1") throws -> S3Endpoint {
        var settings = EndpointSettings()
        settings.url = url
        settings.accessKey = "key"
        settings.secretKey = "secret"
        return try S3Endpoint(settings)
    }

    private func failure(_ status: Int, _ code: String, _ message: String) throws -> S3Failure {
        let body = "<Error><Code>\(code)</Code><Message>\(message)</Message></Error>"
        return S3Failure(HTTPClientResponse(status: status, body: Array(body.utf8)), from: try endpoint())
    }

    @Test func patternsMatchNamesPathsAndFolders() throws {
        let cases: [(pattern: String, excluded: [String], kept: [String])] = [
            ("*.tmp", ["a.tmp", "x/.tmp", "d.tmp/f"], ["a.tmp2", "x/"]),
            ("/cache", ["cache", "cache/", "cache/a/b"], ["x/cache", "cache2"]),
            ("./cache", ["cache/a"], ["x/cache"]),
            ("cache/", ["cache/", "x/cache/a"], ["cache"]),
            ("lost+found/*", ["lost+found/", "lost+found/a/b"], ["lost+found", "x/lost+found/a"]),
            ("a/*.log", ["a/x.log"], ["a/", "a/b/x.log"]),
            ("a/**/[0-9]?", ["a/1x", "a/b/c/22"], ["a/", "a/b/x1", "b/1x"]),
            ("a/**", ["a/", "a/b"], ["a"]),
        ]
        for (pattern, excluded, kept) in cases {
            let paths = try filter(exclude: [pattern])
            let selected = (excluded + kept).filter { paths.selects(ObjectKey($0)) }
            #expect(selected == kept, "\(pattern)")
        }
        for text in ["", "/", "../a"] { #expect(throws: (any Error).self) { try PathFilter.Pattern(parsing: text) } }
    }

    @Test func anExclusionWinsAndOnlyItHidesFolders() throws {
        let paths = try filter(include: ["*.jpg"], exclude: ["drafts"])
        #expect(["a/b.jpg", "a/b.png", "drafts/b.jpg"].map { paths.selects(ObjectKey($0)) } == [true, false, false])
        #expect(!paths.excludes(ObjectKey("a/")))
    }

    @Test func namesThatAFileSystemMayTakeForOneAreFoldedAlike() {
        let names = ["Caf\u{E9}/\u{3A3}.txt", "CAFE\u{301}./\u{3C2}.TXT. ", "caf\u{200D}\u{E9}/\u{3C3}.txt"]
        #expect(Set(names.map { ObjectKey($0).folded }).count == 1)
        #expect(Set(["a/b", "ab", "a/.b", "a.b"].map { ObjectKey($0).folded }).count == 4)
    }

    @Test func theStandardLimitIsHalfAndAtLeastAHundred() {
        for (total, most) in [(100, 100), (150, 100), (301, 150)] {
            let limit = DeletionLimit.standard(of: total)
            #expect(limit.allows(most, of: total) && !limit.allows(most + 1, of: total))
        }
    }

    @Test func deletionLimitsAreCountsOrShares() throws {
        #expect(try DeletionLimit(parsing: "2").allows(2, of: 2))
        #expect(try !DeletionLimit(parsing: "0").allows(1, of: 1000))
        #expect(try DeletionLimit(parsing: "10%").allows(10, of: 100))
        #expect(try !DeletionLimit(parsing: "10%").allows(10, of: 99))
        for text in ["-1", "101%", "%", "many"] {
            #expect(throws: (any Error).self) { try DeletionLimit(parsing: text) }
        }
    }

    @Test func attributesAreReadAsOtherToolsWriteThem() {
        let rclone = FileAttributes(metadata: ["x-amz-meta-mtime": "1577934245.012", "x-amz-meta-mode": "104750"])
        let mc = FileAttributes(metadata: ["x-amz-meta-mc-attrs": "gid:0/mode:33256/mtime:1577934245#12000000"])
        #expect(rclone == mc)
        #expect(rclone.permissions == 0o750)
        #expect(
            rclone.headers.map(\.value.text) == [
                "1577934245.012000000", "100750", "atime:1577934245#12000000/mode:33256/mtime:1577934245#12000000",
            ])
        #expect(FileAttributes(metadata: ["x-amz-meta-mode": "33261"]).permissions == 0o755)
        for text in ["", ".", "x", "1.-5", "99999999999999999"] {
            let read = FileAttributes(metadata: ["x-amz-meta-mtime": text, "x-amz-meta-mode": text])
            #expect(read == FileAttributes(metadata: [:]), "\(text)")
            #expect(read.areKept(by: rclone) && !rclone.areKept(by: read))
        }
    }

    @Test func theBandwidthLimitSavesLittleIdleTime() {
        var schedule = BandwidthLimit.Schedule(bytesPerSecond: 1000)
        let delays = [(500, 0), (500, 0), (100, 60), (1150, 60)].map { schedule.delay(for: $0, now: .seconds($1)) }
        #expect(delays == [.milliseconds(500), .seconds(1), .zero, .seconds(1)])
    }

    @Test func headersAreDroppedOnlyAfterARefusal() throws {
        let headers = OptionalHeaders("checksum")
        var sent: [Bool] = []
        func send(failing error: S3Failure?, always: Bool = false) {
            _ = try? headers.attempt { (adds: Bool) throws in
                sent.append(adds)
                if let error, adds || always { throw error }
            }
        }
        let refusal = try failure(400, "InvalidRequest", "You can only specify one non-default checksum at a time.")
        send(failing: try failure(400, "BadDigest", "The checksum did not match"))
        send(failing: try failure(400, "ExpiredToken", "The token has expired"))
        send(failing: refusal, always: true)
        send(failing: refusal)
        send(failing: nil)
        #expect(sent == [true, true, true, false, true, false, false])
        #expect(try !endpoint("https://id.r2.cloudflarestorage.com").acceptsChecksums)
        #expect(try endpoint("https://s3.amazonaws.com").acceptsChecksums)
    }

    @Test(arguments: ["AES256", "aws:kms"])
    func anETagIsAnMD5UnlessAKeyManagerEncrypts(method: String) throws {
        let headers = [
            HTTPField("ETag", String(repeating: "a", count: 32)), HTTPField("x-amz-server-side-encryption", method),
        ]
        let head = try ObjectHead(HTTPClientResponse(status: 200, headers: headers), of: object)
        #expect(head.hasMD5ETag == (method == "AES256"))
    }

    @Test func receiptsEndWithAChangeOfEitherSide() throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let status = FileStatus(stat())
        let contents = (0..<3).map { SyncReceipts.Content.file(status, crc: Checksum(.crc32c, of: [UInt8($0)])) }
        let first = SyncReceipts(job: "job", in: folder)
        for content in contents { first.record(object.location, etag: object.etag, holds: content) }
        var replaced = object
        replaced.etag = "other"
        let second = SyncReceipts(job: "job", in: folder)
        #expect(second.confirms(object, holds: contents[1]))
        #expect(!second.confirms(replaced, holds: contents[0]))
        #expect(!second.confirms(object, holds: .copy(of: replaced)))
        second.compact(sourceCount: 1)
        let third = SyncReceipts(job: "job", in: folder)
        #expect(contents.map { third.confirms(object, holds: $0) } == [false, true, false])
    }

    @Test func foldersHaveNamesToKeep() throws {
        let places = try ["a/b/", ".", "/", "s3://bucket", "s3://bucket/a/b"].map(Place.init(parsing:))
        #expect(places.map(\.folderName.description) == ["b/", "", "", "bucket/", "b/"])
    }

    @Test func lifecycleRulesSurviveXMLAndShortcuts() throws {
        let rule = """
            {"ID": "old", "Status": "Enabled", "Filter": {"And": {"Prefix": "7", "Tags": [{"Key": "a", "Value": "b"}]}},
             "Transitions": [{"Days": 30, "StorageClass": "COLD"}, {"Days": 60, "StorageClass": "FROZEN"}]}
            """
        func parse(_ text: String) throws -> JSONValue { try JSONValue(parsing: Array(text.utf8)) }
        var document = try LifecycleDocument(parse("{\"Rules\": [\(rule)]}"))
        document.set(.expireObjects, days: 1)
        document.set(.expireObjects, days: 2)
        #expect(try LifecycleRules(document.document).document.children.count == 2)
        document.set(.expireObjects, days: nil)
        #expect(try document.jsonRules == [parse(rule)])
        for filter in ["{\"prefix\": \"a\"}", "{\"Prefix\": null}", "{\"Prefix\": []}"] {
            let text = "{\"Rules\": [{\"Status\": \"Enabled\", \"Filter\": \(filter), \"Expiration\": {\"Days\": 1}}]}"
            #expect(throws: (any Error).self) { try LifecycleDocument(parse(text)) }
        }
    }
}
