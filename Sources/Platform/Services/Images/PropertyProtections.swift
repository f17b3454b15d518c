import Encoding
import JSON
import Patterns
import PlatformKit
import Synchronization

/// Who may make, see, change and remove which properties of images, by roles. The file is Glance's `property_protection_file`:
///
///     [^license_]
///     create = admin
///     read = @
///     update = admin
///     delete = !
///
/// `@`: everybody; `!`: nobody. The first section counts whose regular expression is found in the name of a property. Others are for nobody.
package final class PropertyProtections: Sendable {
    package struct Malformed: Error, CustomStringConvertible {
        package let description: String
    }

    enum Operation: String, CaseIterable { case create, read, update, delete }

    private struct Section {
        let pattern: String
        let expression: RegularExpression
        var roles: [Operation: Set<String>] = [:]
    }

    private let sections: [Section]
    /// Lines that are probably mistakes, and how they were read. None of them allows more than it clearly says.
    package let problems: [String]
    /// Which section is for a property; -1: none.
    private let known = Mutex<[String: Int]>([:])

    private static let most = 10_000

    /// - Parameter text: of the file.
    package init(_ text: String) throws {
        var sections: [Section] = []
        var problems: [String] = []
        for (number, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            func fail(_ reason: String) -> Malformed { Malformed(description: "line \(number + 1): \(reason)") }
            func warn(_ reason: String) { problems.append(fail(reason).description) }
            let line = line.trimmed.withoutComment
            guard let first = line.first, !"#;".contains(first) else { continue }
            if first == "[", line.last == "]" {
                let pattern = String(line.dropFirst().dropLast())
                if sections.contains(where: { $0.pattern == pattern }) {
                    warn("[\(pattern)] is repeated; the first counts")
                }
                do { sections.append(Section(pattern: pattern, expression: try RegularExpression(pattern))) } catch {
                    throw fail("\(pattern.prefix(200)) is not a valid regular expression: \(error)")
                }
                continue
            }
            let sides = line.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == "=" || $0 == ":" }
                .map(\.trimmed)
            guard sides.count == 2, let operation = Operation(rawValue: sides[0].lowercased()), !sections.isEmpty else {
                throw fail("expected [PATTERN], or create, read, update or delete with roles, and not: \(line)")
            }
            let roles = sides[1].unquoted.split(separator: ",").map { $0.trimmed.unquoted.lowercased() }
            for role in roles where role.contains(where: { $0.isWhitespace || "\"';#*".contains($0) }) {
                warn("\(role) is read as the name of one role; separate roles with commas, and write @ for everybody")
            }
            guard roles.count == 1 || !roles.contains(where: ["@", "!"].contains) else {
                throw fail("@ and ! stand alone: \(line)")
            }
            var allowed = Set(roles)
            if let earlier = sections[sections.count - 1].roles[operation] {
                warn("\(operation) is repeated; only roles that both lines allow are allowed")
                if !earlier.contains("@") { allowed = allowed.contains("@") ? earlier : allowed.intersection(earlier) }
            }
            sections[sections.count - 1].roles[operation] = allowed
        }
        for section in sections where section.roles.count < Operation.allCases.count {
            throw Malformed(description: "[\(section.pattern)] has to say who may create, read, update and delete")
        }
        self.sections = sections
        self.problems = problems
    }

    func allow(_ operation: Operation, _ name: String, for caller: Caller?) -> Bool {
        var time = Duration.zero
        return allow(operation, name, for: caller, time: &time)
    }

    /// - Parameter time: grows by the CPU time that the patterns take.
    func allow(_ operation: Operation, _ name: String, for caller: Caller?, time: inout Duration) -> Bool {
        guard let section = section(of: name, time: &time), let roles = section.roles[operation] else { return false }
        return roles.contains("@") || (caller?.roles ?? []).contains { roles.contains($0.lowercased()) }
    }

    private func section(of name: String, time: inout Duration) -> Section? {
        if let index = known.withLock({ $0[name] }) { return index < 0 ? nil : sections[index] }
        // A name that takes too long to match gets no section, and so no rights: a later one might grant more.
        var budget = RegularExpression.Budget()
        let bytes = Array(name.utf8)
        let index = try? sections.firstIndex { try $0.expression.isFound(in: bytes, budget: &budget) }
        time += budget.time
        known.withLock { known in
            if known.count >= Self.most { known.removeAll() }
            known[name] = index ?? -1
        }
        return index.map { sections[$0] }
    }
}

extension Substring {
    /// Without a comment at the end of the line: white space, then `#` or `;`. A pattern may have those in it.
    fileprivate var withoutComment: Substring {
        guard first != "[" || last != "]" else { return self }
        let start = first == "[" ? lastIndex(of: "]") ?? endIndex : startIndex
        let pairs = zip(self[start...].indices, self[start...].dropFirst())
        let comment = pairs.first { self[$0.0].isWhitespace && "#;".contains($0.1) }
        return comment.map { self[..<$0.0].trimmed } ?? self
    }

    /// Without one pair of quotes around the whole of it.
    fileprivate var unquoted: Substring {
        guard count >= 2, let quote = first, "\"'".contains(quote), last == quote else { return self }
        let inner = dropFirst().dropLast()
        return inner.contains(quote) ? self : inner
    }
}

extension ImageStore {
    /// Throws where a property is not for whoever asks.
    func expect(_ operation: PropertyProtections.Operation, of name: String, _ call: Call) throws(Fault) {
        guard let protections, !protections.allow(operation, name, for: call.caller) else { return }
        throw Fault(403, "Property '\(name.prefix(255))' is protected")
    }

    /// An image as whoever asks may see it.
    func view(_ image: Image, _ call: Call) -> JSONValue {
        var patternTime = Duration.zero
        return view(image, call, patternTime: &patternTime)
    }

    /// The same for one of many images.
    func view(_ image: Image, _ call: Call, patternTime: inout Duration) -> JSONValue {
        guard let protections else { return image.json }
        let names = image.properties.map(\.name)
        let hidden = Set(names.filter { !protections.allow(.read, $0, for: call.caller, time: &patternTime) })
        return .object((image.json.members ?? []).filter { !hidden.contains($0.name) })
    }
}
