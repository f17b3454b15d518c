internal import Access
internal import JSON

/// The statements of a bucket, user or trust policy.
///
/// New policies are refused if they have a `problem`. Earlier versions stored such policies; they still open, and
/// allow only what they allow however they are read.
struct PolicyDocument: Sendable {
    /// With the last value of each repeated key.
    let statements: [PolicyStatement]
    /// With the other values of repeated keys. An empty one stands for a reading that can't be evaluated.
    private var otherReadings: [[PolicyStatement]] = []
    /// Why the policy is refused as a new one.
    private(set) var problem: String?
    /// Whether its `Id` is `MinIOPolicy.mark`.
    private(set) var isFromMinIO = false

    private static let maxStatements = 500
    private static let maxOtherReadings = 3
    private static let fields = ["Version", "Id", "ID", "Statement"].map { Array($0.utf8) }
    private static let statementFields = [
        "effect", "principal", "notprincipal", "action", "notaction", "resource", "notresource", "condition",
    ].map { Array($0.utf8) }

    /// - Parameters:
    ///   - hasNames: whether each `Sid` must be unique; in a bucket policy it need not be.
    ///   - parse: makes one statement.
    /// - Throws: `MalformedPolicy` for what no version has stored.
    init(
        _ text: [UInt8], hasNames: Bool = false, parse: (PolicyStatement.Members) throws(S3Error) -> PolicyStatement
    ) throws(S3Error) {
        let json: JSONValue
        do { json = try JSONDocument.parse(text, allowsRepeatedKeys: true) } catch {
            throw BucketPolicy.malformed("Policies must be valid JSON: \(error)")
        }
        guard case .object(let members) = json else { throw BucketPolicy.malformed("A policy must be a JSON object") }
        let repeats = JSONDocument.maxKeyOccurrences(in: json) - 1
        let last = repeats > 0 ? JSONDocument.keeping(occurrence: repeats, in: json) : json
        statements = try Self.statements(last, hasNames, parse)
        if repeats > 0 {
            do { _ = try JSONDocument.parse(text) } catch { problem = "Invalid policy: \(error)" }
            for index in 0..<min(repeats, Self.maxOtherReadings) {
                let reading = JSONDocument.keeping(occurrence: index, in: json)
                otherReadings.append((try? Self.statements(reading, hasNames, parse)) ?? [])
            }
            if repeats > Self.maxOtherReadings { otherReadings.append([]) }
        }
        isFromMinIO = PolicyStatement.Members(members: members)["Id"] == MinIOPolicy.mark
        let unknown = members.filter { !Self.fields.contains($0.key) }
        problem = problem ?? unknown.first.map { "Unknown field \(SavedText.quoted($0.key))" }
        problem = problem ?? statements.lazy.compactMap(\.problem).first
        if unknown.contains(where: { Self.mayRestrict($0.key, $0.value) }) { otherReadings.append([]) }
    }

    /// Whether an unknown field could be a misplaced condition or denial, and not just a comment.
    private static func mayRestrict(_ key: [UInt8], _ value: JSONValue) -> Bool {
        value.texts == nil || statementFields.contains(key.lowercased)
    }

    private static func statements(
        _ json: JSONValue, _ hasNames: Bool, _ parse: (PolicyStatement.Members) throws(S3Error) -> PolicyStatement
    ) throws(S3Error) -> [PolicyStatement] {
        guard case .object(let members) = json else { return [] }
        let document = PolicyStatement.Members(members: members)
        if let version = document["Version"] {
            let known = ["2012-10-17", "2008-10-17"].map { JSONValue.string($0) }
            guard known.contains(version) else {
                throw BucketPolicy.malformed("The policy must contain a valid version string: 2012-10-17 or 2008-10-17")
            }
        }
        let elements: [JSONValue] =
            switch document["Statement"] {
            case .array(let elements): elements
            case .object(let members): [.object(members)]
            default: []
            }
        guard !elements.isEmpty else { throw BucketPolicy.malformed("Missing required field Statement") }
        guard elements.count <= maxStatements else {
            throw BucketPolicy.malformed("A policy has at most \(maxStatements) statements")
        }
        var names: Set<[UInt8]> = []
        var statements: [PolicyStatement] = []
        for element in elements {
            guard case .object(let members) = element else { throw BucketPolicy.malformed("A statement is an object") }
            let statement = PolicyStatement.Members(members: members)
            if hasNames, case .string(let name) = statement["Sid"], !name.isEmpty,
                !names.insert(Array(name.utf8)).inserted
            {
                throw BucketPolicy.malformed("Statement IDs (SID) in a single policy must be unique")
            }
            statements.append(try parse(statement))
        }
        return statements
    }

    /// Returns the text in UTF-8 without a byte order mark, and without white space if it is too long otherwise.
    static func fitted(_ text: [UInt8], into limit: Int) -> [UInt8] {
        let text = SavedText.utf8(text)
        return text.count <= limit ? text : JSONDocument.compacted(text)
    }

    func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        var verdict = question.judge(statements)
        for reading in otherReadings where verdict != .denied {
            let other = question.judge(reading)
            if other == .denied, !question.isByOwner { return .denied }
            if other != .allowed { verdict = .silent }
        }
        return verdict
    }

    func looks(at key: String) -> Bool {
        statements.contains { $0.looks(at: key) } || otherReadings.joined().contains { $0.looks(at: key) }
    }

    var named: [NamedPrincipal] { statements.flatMap { $0.principals?.named ?? [] } }
}
