import Access
import JSON
import PlatformKit

extension JSONWebToken {
    /// Throws unless the claims of a token are for this audience, and hold now.
    ///
    /// - Parameter mayBeTimeless: whether the issuer has just confirmed that it is valid.
    static func check(
        _ claims: JSONValue, audience: String, now: Int64, mayBeTimeless: Bool = false
    ) throws(Fault) {
        guard audiences(of: claims).contains(audience) else {
            throw refusal("it is for another audience than \(audience)")
        }
        if let problem = timeProblem(of: claims, now: now, mayBeTimeless: mayBeTimeless) {
            throw refusal(problem.rawValue)
        }
    }

    static func refusal(_ reason: String) -> Fault {
        Fault(401, "The token of the identity provider is refused: \(reason).")
    }
}
