package import ArgumentParser

/// Suggests the command that a wrong word may have meant.
package enum CommandSuggestion {
    /// Only for suggestions: `device delete` must not run `device remove` unasked.
    private static let synonyms: [Set<String>] = [
        ["create", "add", "new", "make"], ["delete", "remove", "rm", "unset"], ["list", "ls"],
        ["show", "status", "get", "info", "describe"], ["set", "edit", "update", "change"],
        ["restore", "rollback", "rewind", "recover"], ["reboot", "restart"], ["stop", "shutdown"],
    ]

    /// The commands whose deletions the trash can undo.
    private static let trashedKinds: Set<String> = ["server", "volume", "image", "database", "trash"]

    /// The groups that leave some of `openStackVerbs` to OpenStack's client, with their names there.
    private static let openStackGroups = [
        ["database"]: "database instance", ["image"]: "image", ["volume"]: "volume",
        ["volume", "backup"]: "volume backup",
    ]
    private static let openStackVerbs: Set<String> = ["create", "delete", "list", "show"]

    /// What to say if the line has a wrong word where a subcommand belongs.
    package static func correction(of arguments: [String], root: any ParsableCommand.Type) -> String? {
        var (command, path) = (root, [String]())
        for word in arguments.dropFirst(arguments.first == "help" ? 1 : 0) {
            let subcommands = command.configuration.subcommands
            guard !subcommands.isEmpty, !["-h", "--help"].contains(word) else { break }
            guard !word.hasPrefix("-") else { return missingCommand(after: path, in: command) }
            guard let next = subcommands.first(where: { $0._commandName == word }) else {
                return correction(of: word, after: path, in: command)
            }
            command = next
            path.append(word)
        }
        return nil
    }

    /// `nil` for a group that can take options itself.
    private static func missingCommand(after path: [String], in group: any ParsableCommand.Type) -> String? {
        let options = Mirror(reflecting: group.init()).children
        guard !path.isEmpty, options.isEmpty, group.configuration.defaultSubcommand == nil else { return nil }
        let names = group.configuration.subcommands.filter { $0.configuration.shouldDisplay }.map { $0._commandName }
        return "`ringfort \(path.joined(separator: " "))` needs a command: \(names.joined(separator: ", "))."
    }

    private static func correction(of word: String, after path: [String], in group: any ParsableCommand.Type) -> String
    {
        let names = group.configuration.subcommands.filter { $0.configuration.shouldDisplay }.map { $0._commandName }
        let prefix = (["ringfort"] + path).joined(separator: " ")
        let problem = "`\(prefix)` has no command \(String(word.prefix(40)).debugDescription)."
        if word.lowercased() == "undelete", path.count == 1, trashedKinds.contains(path[0]) {
            return "\(problem) Did you mean `ringfort trash restore`?"
        }
        if openStackVerbs.contains(word), let name = openStackGroups[path] {
            return "\(problem) Use `openstack \(name) \(word)`."
        }
        guard let closest = closest(to: word.lowercased(), among: names) else {
            return path.isEmpty ? problem : "\(problem) It has: \(names.joined(separator: ", "))."
        }
        return "\(problem) Did you mean `\(prefix) \(closest)`?"
    }

    /// A word of the same meaning, or else one that a typing mistake or an abbreviation explains.
    private static func closest(to word: String, among names: [String]) -> String? {
        let alike = synonyms.first { $0.contains(word) } ?? []
        if let name = names.first(where: alike.contains) { return name }
        let allowed = word.utf8.count > 5 ? 2 : 1
        let near = names.map { (name: $0, edits: edits(from: Array(word.utf8), to: Array($0.utf8))) }
        if let best = near.min(by: { $0.edits < $1.edits }), best.edits <= allowed { return best.name }
        return word.utf8.count < 3 ? nil : names.first { $0.hasPrefix(word) }
    }

    /// How many bytes have to be inserted, removed, replaced or swapped with the next.
    private static func edits(from word: [UInt8], to name: [UInt8]) -> Int {
        var older: [Int] = []
        var previous = Array(0...name.count)
        for (row, byte) in word.enumerated() {
            var current = [row + 1]
            for (column, wanted) in name.enumerated() {
                let replacing = previous[column] + (byte == wanted ? 0 : 1)
                var best = min(replacing, min(previous[column + 1], current[column]) + 1)
                if row > 0, column > 0, byte == name[column - 1], word[row - 1] == wanted {
                    best = min(best, older[column - 1] + 1)
                }
                current.append(best)
            }
            older = previous
            previous = current
        }
        return previous[name.count]
    }
}
