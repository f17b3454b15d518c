import ArgumentParser
import CloudCommands
import ClusterCommands
import CommandKit
import Testing

@Suite struct CommandSuggestionTests {
    private struct Root: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ringfort",
            subcommands: clusterCommands + loginCommands + serverCommands + [imageCommand, projectCommand, kmsCommand])
    }

    private func correction(_ line: String) -> String? {
        CommandSuggestion.correction(of: line.split(separator: " ").map(String.init), root: Root.self)
    }

    @Test(arguments: [
        "", "help", "user", "device add /a", "user create remove", "server ssh web ls", "alert -h", "help key create",
    ])
    func aRightLineGetsNoSuggestion(_ typed: String) {
        #expect(correction(typed) == nil)
    }

    @Test(arguments: [
        ("servr list", "server"), ("users list", "user"), ("user lsit", "user list"), ("user LIST", "user list"),
        ("user ls", "user list"), ("device delete d1", "device remove"), ("alert lst", "alert list"),
        ("user policy rm", "user policy delete"), ("node maint", "node maintenance"), ("help key add", "key create"),
        ("schedule edit nightly", "schedule set"), ("server snapshot rollback web", "server snapshot restore"),
        ("server undelete web", "trash restore"),
    ])
    func aWrongWordGetsASuggestion(_ typed: String, _ meant: String) {
        #expect(correction(typed)?.hasSuffix("Did you mean `ringfort \(meant)`?") == true)
    }

    @Test func anUnrelatedWordGetsTheChoicesAndStaysText() {
        let expected = #"`ringfort key` has no command "\u{1B}[2J". It has: create, delete, list."#
        #expect(correction("key \u{1B}[2J") == expected)
    }
}
