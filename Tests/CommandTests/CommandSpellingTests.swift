import ArgumentParser
import CloudCommands
import ClusterCommands
import CommandKit
import Testing

@Suite struct CommandSpellingTests {
    private struct Root: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ringfort", subcommands: clusterCommands + loginCommands + serverCommands + [imageCommand, projectCommand, kmsCommand])
    }

    private func spelling(_ line: String) -> CommandSpelling {
        CommandSpelling(line.split(separator: " ").map(String.init), root: Root.self)
    }

    @Test(arguments: [
        ("user add remove --role .admin", "user create remove --role .admin"),
        ("user policy remove a:b add", "user policy delete a:b add"),
        ("help key add", "help key create"),
        ("---completion schedule add -- --server", "---completion schedule create -- --server"),
        ("login URL --ca-cert=a=b --user ann", "login URL --ca-file=a=b --user ann"),
        ("bench put --secret-file s --objects 3", "bench put --secret-key-file s --objects 3"),
    ])
    func earlierSpellingsAreTranslated(_ typed: String, _ shown: String) {
        #expect(spelling(typed).arguments.joined(separator: " ") == shown)
        #expect(spelling(typed).correction == nil)
    }

    @Test(arguments: [
        "", "help", "user", "device add /a", "login -- --ca-cert", "server ssh web --ca-cert", "alert -h",
    ])
    func otherLinesStayAsTheyAre(_ typed: String) {
        #expect(spelling(typed).arguments.joined(separator: " ") == typed)
        #expect(spelling(typed).correction == nil)
    }

    @Test(arguments: [
        ("servr list", "server"), ("users list", "user"), ("user lsit", "user list"), ("user LIST", "user list"),
        ("user ls", "user list"), ("device delete d1", "device remove"), ("alert lst", "alert list"),
        ("user policy rm", "user policy delete"), ("node maint", "node maintenance"),
    ])
    func aWrongWordGetsASuggestionAndIsNotReplaced(_ typed: String, _ meant: String) {
        #expect(spelling(typed).correction?.hasSuffix("Did you mean `ringfort \(meant)`?") == true)
        #expect(spelling(typed).arguments.joined(separator: " ") == typed)
    }

    @Test func anUnrelatedWordGetsTheChoicesAndStaysText() {
        let expected = #"`ringfort key` has no command "\u{1B}[2J". It has: create, delete, list."#
        #expect(spelling("key \u{1B}[2J").correction == expected)
    }

    @Test func theAuditLogKeepsTheReleasedNames() {
        let names = ["user create", "cloud backup create", "device add"].map(CommandSpelling.releasedName(of:))
        #expect(names == ["user add", "cloud backup", "device add"])
    }
}
