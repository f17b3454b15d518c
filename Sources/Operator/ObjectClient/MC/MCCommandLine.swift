import LocalNode

/// The words after `mc`. Flags may come anywhere, with one dash or two.
struct MCCommandLine {
    /// `nil` if the words end before they name a command.
    private(set) var route: MCRoute?
    /// The command's words.
    private(set) var words: [String] = []
    private(set) var arguments: [String] = []
    /// By their long names.
    private var flags: [Substring: [String]] = [:]

    private static let synonyms = ["ls": "list", "rm": "remove"]

    init(_ typed: [String]) throws {
        var rest = typed[...]
        var takesFlags = true
        while let word = rest.popFirst() {
            if takesFlags, word == "--" {
                takesFlags = false
            } else if takesFlags, word.hasPrefix("-"), word != "-" {
                try readFlag(word, &rest)
            } else if route != nil {
                arguments.append(word)
            } else {
                try readCommand(word)
            }
        }
        guard !has("version") || words.isEmpty else { throw CommandError("`\(name)` has no flag -v or --version") }
        guard !has("help"), !has("version") else { return }
        guard let route else { throw CommandError("`\(name)` needs a command. `\(name) --help` lists them.") }
        guard route.argumentCounts.contains(arguments.count) else { throw CommandError("usage: " + route.usage) }
    }

    var name: String { (["mc"] + words).joined(separator: " ") }
    /// The last word of the command, such as `enable`.
    var verb: String { words[words.count - 1] }

    /// The commands that begin with the words.
    var candidates: [MCRoute] {
        MCRoute.table.filter { $0.names.contains { $0.split(separator: " ").starts(with: words) { $0 == $1 } } }
    }

    func has(_ flag: Substring) -> Bool { flags[flag] != nil }
    func values(_ flag: Substring) -> [String] { flags[flag] ?? [] }
    subscript(flag: Substring) -> String? { flags[flag]?.last }

    func number(_ flag: Substring) throws -> Int? {
        try self[flag].map { text in
            guard let number = Int32(text), number >= 0 else { throw CommandError("--\(flag) takes a whole number") }
            return Int(number)
        }
    }

    private mutating func readCommand(_ word: String) throws {
        words.append(words.isEmpty ? word : Self.synonyms[word] ?? word)
        let (candidates, typed) = (self.candidates, words.joined(separator: " "))
        guard !candidates.isEmpty else {
            throw CommandError("`\(name)` is not supported by Ringfort's mc. `mc --help` lists its commands.")
        }
        route = candidates.first { $0.names.contains(typed[...]) }
    }

    private mutating func readFlag(_ word: String, _ rest: inout ArraySlice<String>) throws {
        let spelled = word.prefix { $0 != "=" }
        let attached = spelled.count < word.count ? String(word.dropFirst(spelled.count + 1)) : nil
        let known = (route?.flags ?? []) + MCRoute.globalFlags
        guard let flag = known.first(where: { $0.names.contains(spelled.drop { $0 == "-" }) }) else {
            let mayBeSecret = route?.arguments.contains("SECRET_KEY") == true && !word.hasPrefix("--")
            guard !mayBeSecret else { throw CommandError("unknown flag. Put -- before a key that begins with a dash.") }
            throw CommandError("the flag \(spelled) is not supported by Ringfort's `\(name)`")
        }
        let key = flag.names[0]
        guard flag.takesValue else {
            guard let isSet = Bool(attached ?? "true") else { throw CommandError("--\(key) is true or false") }
            flags[key] = isSet ? [] : nil
            return
        }
        guard let value = attached ?? rest.popFirst() else { throw CommandError("--\(key) needs a value") }
        guard flag.repeats || self[key] ?? value == value else { throw CommandError("--\(key) takes one value") }
        flags[key, default: []].append(value)
    }
}
