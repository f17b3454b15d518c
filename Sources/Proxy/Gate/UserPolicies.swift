import Access
import Daemon
package import Logging
import S3Protocol
import Synchronization

/// Policies of users that were asked for lately, as read.
package final class UserPolicies: Sendable {
    private static let most = 1024
    private let known = Mutex<[[UInt8]: UserPolicy]>([:])
    /// Those that each event loop has used, again at most `most`.
    private let copies = PerLoop<[[UInt8]: UserPolicy]> { [:] }

    /// - Throws: `MalformedPolicy`
    func policy(_ document: [UInt8], of user: [UInt8], logger: Logger) throws(S3Error) -> UserPolicy {
        if let policy = copies.withValue({ $0[document] }) { return policy }
        let policy = try read(document, of: user, logger: logger)
        copies.withValue { copies in
            if copies.count >= Self.most { copies.removeAll() }
            copies[document] = policy
        }
        return policy
    }

    private func read(_ document: [UInt8], of user: [UInt8], logger: Logger) throws(S3Error) -> UserPolicy {
        if let policy = known.withLock({ $0[document] }) { return policy }
        let policy = try UserPolicy(stored: document)
        if let problem = policy.problem { Self.report(problem, of: user, to: logger) }
        known.withLock { known in
            if known.count >= Self.most { known.removeAll() }
            known[document] = policy
        }
        return policy
    }

    /// Logs a stored policy that would be refused today.
    package static func report(_ problem: String, of principal: [UInt8], to logger: Logger) {
        logger.warning(
            "A stored IAM policy is invalid; replace it",
            metadata: ["principal": "\(String(decoding: principal, as: UTF8.self))", "problem": "\(problem)"])
    }
}
