import Foundation
import Testing

@testable import Launch
@testable import Login

final class LoginFolderTests {
    private let folder = LoginFolder(path: "/tmp/ringfort-logins-\(UUID().uuidString)")
    private let ann = SavedLogin.Reference(id: "1", name: "ann lee")

    init() throws { try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: folder.path) }

    /// Returns the name that the login got.
    private func logIn(project: String) throws -> String {
        var login = SavedLogin(
            url: "https://cloud/v3", user: ann, project: SavedLogin.Reference(id: project, name: project),
            credential: SavedLogin.ApplicationCredential(id: "c", name: "c", secret: "s"), storeURL: nil)
        login.name = folder.name(forUser: ann, inProject: project, at: login.url, host: "cloud")
        try folder.save(login)
        try folder.choose(login.name)
        return login.name
    }

    @Test func theLoginOfAnEarlierReleaseIsTheDefault() throws {
        let text = """
            {"version": 1, "url": "u", "user": {"id": "1", "name": "ann"}, "project": {"id": "2", "name": "p"},
             "credential": {"id": "3", "name": "n", "secret": "s"}, "store_url": "s3", "ca_file": "ca.pem"}
            """
        try Data(text.utf8).write(to: URL(fileURLWithPath: folder.path + "/login.json"))
        chmod(folder.path + "/login.json", 0o600)
        #expect(try folder.chosenName() == "default")
        let login = try folder.login(named: "default")
        #expect(login.storeURL == "s3" && login.caFile == "ca.pem")
    }

    @Test func onlyALoginOfTheSameUserAndProjectIsReplaced() throws {
        let names = try ["a", "b", "c", "b", "a"].map { try logIn(project: $0) }
        #expect(names == ["default", "ann_lee@cloud", "ann_lee@cloud-2", "ann_lee@cloud", "default"])
        #expect(folder.logins.map(\.project.id) == ["b", "c", "a"])
        #expect(try folder.chosenName() == "default")
    }

    @Test func noLoginTakesThePlaceOfARemovedOne() throws {
        let names = try ["a", "b"].map { try logIn(project: $0) }
        #expect(try folder.chosenName() == names[1])
        try folder.remove(names[1])
        #expect(throws: LaunchError.self) { try self.folder.chosenName() }
        try folder.remove(names[0])
        #expect(try folder.chosenName() == nil)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
    }

    @Test(arguments: ["", "../x", "a b", "-x", String(repeating: "x", count: 65)])
    func badNamesAreRefused(_ name: String) {
        #expect(throws: LaunchError.self) { try LoginFolder.check(name: name) }
        #expect(throws: LaunchError.self) { try self.folder.choose(name) }
    }
}
