/// Why a node cannot start or join, in words for its operator.
package struct MembershipError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    package static let foreignJoinAnswer = MembershipError(
        "the response does not come from the cluster that issued the token")
}
