import JSON
import PlatformKit

/// What may be passed on of a trust: no more than was lent, for no longer, and only so often.
enum Redelegation {
    /// As in Keystone, where nothing else is set (`[trust] max_redelegation_count`).
    private static let most: Int64 = 3

    /// How often a new trust can be passed on.
    ///
    /// - Parameters:
    ///   - isCounted: whether it makes a number of tokens only.
    ///   - source: the trust that it passes on.
    static func depth(_ trust: JSONValue, isCounted: Bool, from source: Trusts.Facts?) throws(Fault) -> Int64 {
        let count = trust["redelegation_count"] ?? .null
        guard count == .null || count.integer.map({ $0 >= 0 }) ?? false else {
            throw .invalid("redelegation_count is a number from 0 on, or null")
        }
        let wanted = count.integer.map { Int64($0) }
        if let source, source.depth < 1 { throw Fault(403, "The trust \(source.id) can't be passed on (any more).") }
        if source != nil, isCounted {
            throw Fault(403, "remaining_uses must not be set where a trust is passed on.")
        }
        guard trust["allow_redelegation"]?.bool ?? false, wanted != 0 else { return 0 }
        guard !isCounted else { throw .invalid("remaining_uses must not be set if redelegation is allowed.") }
        guard wanted ?? 0 <= most else {
            throw Fault(403, "A trust can be passed on \(most) times at most, and not \(wanted ?? 0).")
        }
        guard let source else { return wanted ?? most }
        guard wanted ?? source.depth - 1 == source.depth - 1 else {
            throw Fault(403, "redelegation_count can't be changed where a trust is passed on. Leave it out.")
        }
        return source.depth - 1
    }

    /// Throws where a trust would lend more than the one that it passes on.
    static func check(
        _ source: Trusts.Facts, project: String?, isImpersonation: Bool, expires: Int64?
    ) throws(Fault) {
        guard source.project == project else { throw Fault(403, "The trust \(source.id) is for another project.") }
        guard source.isImpersonation || !isImpersonation else {
            throw Fault(403, "The trust \(source.id) does not allow impersonation.")
        }
        guard expires ?? 0 <= source.expires ?? .max else {
            throw Fault(403, "A trust can't last longer than the one that it passes on.")
        }
    }
}
