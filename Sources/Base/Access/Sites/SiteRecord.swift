/// The parts of a user or a bucket that change independently, by name.
package typealias SiteFields = [String: [UInt8]]

/// What two linked sites know of one user, group, policy, bucket or account.
///
/// Each field has a register that names the values it has replaced, so no clock decides which is newer. Only
/// concurrent changes conflict, and a `Resolver` then picks what permits less. See `Documentation/formats/site-link.md`.
package struct SiteRecord: Codable, Equatable, Sendable {
    /// Decides between two concurrent values, of which at most one is a removal. `later` is that by the sites' clocks.
    package typealias Resolver = (_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]?

    struct Register: Codable, Equatable, Sendable {
        /// `nil` once it is removed.
        var value: [UInt8]?
        /// 0 for a value that was found in a restored site, and yields to any other.
        var id = 0
        /// The ids of the registers that it has replaced, newest first.
        var past: [Int] = []
        /// In 10-microsecond ticks since 1970.
        var time = 0
    }

    /// The field that everything has until it is deleted.
    static let presence = "exists"
    /// A value that is older counts as concurrent.
    static let maxPast = 32
    /// Of removed fields, such as revoked keys. The oldest are forgotten.
    static let maxRemovals = 1024

    var registers: [String: Register] = [:]

    package init() {}

    /// `nil` if it is deleted, or unknown.
    package var fields: SiteFields? {
        var fields = registers.compactMapValues(\.value)
        return fields.removeValue(forKey: Self.presence) == nil ? nil : fields
    }

    package var isDeleted: Bool { registers[Self.presence].map { $0.value == nil } ?? false }

    /// The last value of a field, also after the deletion.
    package subscript(field: String) -> [UInt8]? { registers[field]?.value }

    /// Takes what another site knows. The order of merges does not matter.
    package mutating func merge(_ other: SiteRecord, _ resolve: Resolver) {
        for (field, register) in other.registers { merge(register, as: field, resolve) }
        let removals = registers.filter { $0.value.value == nil && $0.key != Self.presence }
        guard removals.count > Self.maxRemovals else { return }
        for (field, _) in removals.sorted(by: { ($0.value.time, $0.key) > ($1.value.time, $1.key) })[
            Self.maxRemovals...]
        {
            registers[field] = nil
        }
    }

    /// Undoes the deletion, for a bucket that still has objects at the other site.
    package mutating func revive() {
        guard isDeleted, let deletion = registers[Self.presence] else { return }
        registers[Self.presence] = Register([], replacing: deletion, at: deletion.time)
    }

    mutating func merge(_ other: Register, as field: String, _ resolve: Resolver) {
        guard let own = registers[field] else { return registers[field] = other }
        if own.id != other.id {
            if other.id == 0 || own.past.contains(other.id) { return }
            if own.id == 0 || other.past.contains(own.id) { return registers[field] = other }
        } else if own.value == other.value {
            return
        }
        let isOwnLater =
            (own.time, own.id, Self.digest([own.value])) > (other.time, other.id, Self.digest([other.value]))
        let (later, earlier) = isOwnLater ? (own, other) : (other, own)
        var value = later.value
        if value != earlier.value { value = field == Self.presence ? nil : resolve(field, value, earlier.value) }
        var past = [later.id, earlier.id]
        for index in 0..<Self.maxPast {
            for id in [later, earlier].compactMap({ $0.past.dropFirst(index).first }) where !past.contains(id) {
                past.append(id)
            }
        }
        let id = Self.digest([Array("\(later.id) \(earlier.id)".utf8), value])
        registers[field] = Register(value: value, id: id, past: Array(past.prefix(Self.maxPast)), time: later.time)
    }

    var digest: Int {
        let sorted = registers.sorted { $0.key < $1.key }
        return Self.digest(sorted.flatMap { [Array("\($0.key) \($0.value.id)".utf8), $0.value.value] })
    }

    /// A positive number of 62 bits, which every JSON parser reads.
    package static func digest(_ parts: [[UInt8]?]) -> Int {
        var message: [UInt8] = []
        for part in parts {
            message.append(bigEndian: part.map { UInt64($0.count) } ?? .max)
            message += part ?? []
        }
        return Int(digester.code(message).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } >> 2) | 1
    }

    package static func digest(of fields: SiteFields) -> Int {
        digest(fields.sorted { $0.key < $1.key }.flatMap { [Array($0.key.utf8), $0.value] })
    }

    private static let digester = MessageAuthenticator(key: Array("ringfort site record".utf8))
}

extension SiteRecord.Register {
    /// The id follows from the change, so a restored site that finds the same change again does not repeat it.
    init(_ value: [UInt8]?, replacing parent: Self?, at time: Int) {
        let past = parent.map { [$0.id] + $0.past } ?? []
        self.init(
            value: value, id: SiteRecord.digest([Array("\(parent?.id ?? 0) \(time)".utf8), value]),
            past: Array(past.prefix(SiteRecord.maxPast)), time: time)
    }
}
