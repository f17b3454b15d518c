/// What a client asked for an object, and what it heard.
struct Step {
    enum Action: Equatable {
        case put(Int)
        /// Only if there is no object.
        case create(Int)
        /// The body of another object, with a content type of its own.
        case copy(body: Int, type: Int)
        case delete
        /// Changes the content type.
        case post(Int)
        /// A read, of the object or of its line in the listing.
        case read

        /// The part of an object by which whoever reads it knows this write.
        var mark: Int? {
            switch self {
            case .put(let body), .create(let body): body
            case .copy(_, let type), .post(let type): type
            case .delete, .read: nil
            }
        }

        /// What it gives the object.
        var body: Int? {
            switch self {
            case .put(let body), .create(let body), .copy(let body, _): body
            case .delete, .post, .read: nil
            }
        }
    }

    /// Tells one step from another.
    var client: Int
    /// Which it was asked of.
    var node = 0
    var action: Action
    var began: UInt64
    /// Nil: no answer, or none that says what became of it. It may take effect at any time, or never.
    var ended: UInt64?
    /// Of one without an answer: when it had taken effect, if somebody has seen that.
    var latest: UInt64?
    /// What a read found, and whether there was an object to change.
    var found: Register?
    /// There was an object, and there should have been none.
    var isRefused = false

    /// When it has taken effect at the latest; `.max`: it may never.
    var deadline: UInt64 { ended ?? latest ?? .max }
    var isUnknown: Bool { ended == nil }
    var isPost: Bool { if case .post = action { true } else { false } }
    var isCreate: Bool { if case .create = action { true } else { false } }

    /// Whether both were under way at one time.
    func runs(beside other: Step) -> Bool { began < other.ended ?? .max && ended ?? .max > other.began }
}

extension Step: CustomStringConvertible {
    var description: String {
        let end = ended.map { "\(Double($0) / 1e9)" } ?? "?"
        let refusal = isRefused ? ": there is one" : ""
        let answer = found.map { ": \($0 == .absent ? "nothing" : "body \($0.body), type \($0.type)")" } ?? ""
        return "\(Double(began) / 1e9) to \(end) s  client \(client)  \(action)\(answer)\(refusal)"
    }
}

/// An object as clients see it.
struct Register: Hashable {
    /// Which PUT its body is from; 0: there is no object.
    var body = 0
    var type = 0

    static let absent = Register()
    /// All that a subdirectory in a listing tells of the one object in it.
    static let present = Register(body: .max)

    /// The object after a step; nil when the answer can't be true of this object.
    func applying(_ step: Step) -> Register? {
        switch step.action {
        case .put(let body): return Register(body: body)
        case .create(let new):
            if step.isRefused { return body == 0 ? nil : self }
            return body == 0 ? Register(body: new) : step.isUnknown ? self : nil
        case .copy(let body, let type): return Register(body: body, type: type)
        case .delete: return .absent
        case .post(let type):
            guard body != 0 else { return step.isUnknown || step.found == .absent ? self : nil }
            return step.found == .absent ? nil : Register(body: body, type: type)
        case .read: return step.found == self ? self : nil
        }
    }
}

/// What listings promise: they show an acknowledged write or a later one. One that got no answer may be shown or not, and again not, until
/// something later is acknowledged.
struct ListingCheck {
    private let writes: [Step]

    init(_ steps: [Step]) {
        writes = steps.filter { $0.action != .read && !$0.isRefused }.map { step in
            // A POST that ended with "not found" may have reached a replica that still had the object, whose line goes with the next pass of the replicators.
            var step = step
            if step.found == .absent { step.ended = nil }
            return step
        }
    }

    /// Whether a line, or its absence, can be true.
    func explains(_ read: Step) -> Bool {
        guard let found = read.found, let end = read.ended else { return true }
        if found == .absent, !isHidden(since: 0, from: read) { return true }
        return writes.contains { write in
            let fits =
                switch write.action {
                case let action where found == .present: action != .delete
                case .put(let body), .create(let body): found == Register(body: body)
                case .copy(let body, let type): found == Register(body: body, type: type)
                case .delete: found == .absent
                case .post(let type): found.type == type
                case .read: false
                }
            return fits && write.began <= end && !isHidden(since: write.ended, from: read)
        }
    }

    /// Whether something was written after a time, and acknowledged before the read began.
    private func isHidden(since time: UInt64?, from read: Step) -> Bool {
        guard let time else { return false }
        return writes.contains { $0.began >= time && ($0.ended ?? .max) <= read.began }
    }
}
