import ArgumentParser
import CloudCommands
import ClusterCommands
import CommandKit
import Testing

@Suite struct CommandListTests {
    private static func withSubcommands(_ commands: [any ParsableCommand.Type]) -> [any ParsableCommand.Type] {
        commands.flatMap { [$0] + withSubcommands($0.configuration.subcommands) }
    }

    @Test func everyCommandIsDescribedAndHasANameOfItsOwn() {
        let commands = clusterCommands + loginCommands + serverCommands + [imageCommand, projectCommand, kmsCommand]
        #expect(Set(commands.map { $0._commandName }).count == commands.count)
        for command in Self.withSubcommands(commands) {
            let names = command.configuration.subcommands.map { $0._commandName }
            #expect(Set(names).count == names.count, "\(command)")
            #expect(!command.configuration.abstract.isEmpty, "\(command)")
        }
    }

    @Test func optionValuesTakeUnits() throws {
        #expect(try OptionValues.wholeSeconds("1h30m") == 5400)
        #expect(try OptionValues.wholeDays("2w") == 14)
        #expect(try OptionValues.wholeMebibytes("2GiB") == 2048)
        #expect(throws: ValidationError.self) { try OptionValues.wholeDays("36h") }
    }
}
