import Access
import ArgumentParser
import ClusterMap
import Daemon
import Proxy
import Ring
import StorageWire

/// `ringfort settings`: what operators set for the proxies of the cluster.
struct SettingsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "settings",
        abstract: "Show and change cluster settings: read-only accounts, rate limits and more.",
        discussion: """
            Settings apply to the whole cluster. Change them on any node; all reachable nodes have applied the change \
            when the command returns. No restart is needed. A rejected change has no effect.

            Examples:
              ringfort settings --data ./data
              ringfort settings set --data ./data read-only yes
              ringfort settings unset --data ./data read-only
            """,
        subcommands: [List.self, Set.self, Unset.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List all settings with their current values and descriptions.",
            discussion: "Example: ringfort settings list --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let values = try options.ask { try $0.map() }.settings
            if options.json {
                let list = Setting.allCases.map { setting -> JSONValue in
                    JSONValue(fields: [
                        "name": setting.rawValue, "value": values[setting.rawValue] ?? setting.standard,
                        "default": setting.standard, "set": values[setting.rawValue] != nil,
                        "form": setting.form.rawValue, "meaning": setting.meaning,
                    ])
                }
                return print(JSONValue(fields: ["settings": list]).text)
            }
            var table = TextTable(rows: [])
            for setting in Setting.allCases {
                let value = values[setting.rawValue].map { "\($0)  (set)" } ?? setting.standard
                table.add(setting.rawValue, value.isEmpty ? "-" : value)
                table.add("    \(setting.meaning) (\(setting.form.rawValue))")
                if let problem = values[setting.rawValue].flatMap({ setting.problem(with: $0) }) {
                    table.add("    Invalid: \(problem)")
                }
            }
            print(table)
        }
    }

    struct Set: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change a setting.",
            discussion: """
                Example: ringfort settings set --data ./data read-only.accounts photos,videos
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the setting, as listed by `ringfort settings`.") var name: String
        @Argument(help: "The new value. Sizes and durations take units, such as 10GiB or 5m.") var value: String

        func run() throws {
            let name = self.name.lowercased()
            guard !name.hasPrefix(RequiredEncryption.settingPrefix) else {
                throw CommandError("use `ringfort project encryption` for this setting")
            }
            let value = Setting(rawValue: name)?.normalized(self.value) ?? self.value
            try options.ask { client in
                let isNew = [.cloudBrokerCommands, .dialect, .uploadExpiry, .storeKey, .acceptedRisks, .spaceWarning]
                    .contains(Setting(rawValue: name))
                if isNew, try client.map().formats < .release1Point1 {
                    throw CommandError("release 1.0 does not start while \(name) is set: run `ringfort upgrade finish` first")
                }
            }
            try options.change(.changeSettings([name: value]), "\(name) is \(value)")
        }
    }

    struct Unset: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset",
            abstract: "Reset a setting to its default.",
            discussion: "Example: ringfort settings unset --data ./data read-only")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the setting, as listed by `ringfort settings`.") var name: String

        func run() throws {
            let name = self.name.lowercased()
            guard let setting = Setting(rawValue: name) else {
                throw CommandError("there is no setting \(name): `ringfort settings` shows them")
            }
            let standard = setting.standard.isEmpty ? "empty" : setting.standard
            try options.change(.changeSettings([name: ""]), "\(name) is \(standard) again")
        }
    }
}
