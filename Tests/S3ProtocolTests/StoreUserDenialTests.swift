import Access
import JSON
import Testing

@testable import S3Protocol

/// `lab:bea` with a credential of the identity service.
@Suite struct StoreUserDenialTests {
    private func question() -> PolicyQuestion {
        var identity = Identity(
            user: Array(repeating: 48, count: StorePerson.idLength), ownedAccounts: [], groups: [], memberships: [],
            isResellerAdmin: false, isService: false)
        identity.userName = Array("lab:bea".utf8)
        var caller = PolicyCaller(identity)
        caller.storeEntry = (Array("arn:aws:iam::AUTH_lab:user/team/bea".utf8), Array("RFID1".utf8))
        return PolicyQuestion(action: "s3:GetObject", resource: Array("b/o".utf8), caller: caller) { _ in nil }
    }

    @Test(arguments: [
        ("aws:PrincipalArn", "arn:aws:iam::AUTH_lab:user/bea"), ("aws:PrincipalArn", "arn:aws:iam::lab:user/team/*"),
        ("aws:username", "bea"), ("aws:userid", "RFID1"), ("aws:PrincipalAccount", "AUTH_lab"),
    ])
    func aConditionOnTheUserDeniesButDoesNotAllow(key: String, value: String) throws {
        func verdict(_ effect: String, _ comparison: String, _ wanted: String) throws -> PolicyVerdict {
            let condition = #""Condition":{"\#(comparison)":{"\#(key)":"\#(wanted)"}}"#
            let text = #"{"Statement":{"Effect":"\#(effect)","Action":"s3:*","Resource":"*",\#(condition)}}"#
            return try UserPolicy(stored: Array(text.utf8)).judge(question())
        }
        #expect(try verdict("Deny", "StringLike", value) == .denied)
        #expect(try verdict("Deny", "StringLike", value + "x") == .silent)
        #expect(try verdict("Deny", "StringNotLike", value) == .denied)
        #expect(try verdict("Allow", "StringLike", value) == .silent)
    }

    @Test(arguments: [true, false]) func onlyDenialsFollowIntoAProject(isDenial: Bool) throws {
        let text = #"{"Statement":{"Effect":"\#(isDenial ? "Deny" : "Allow")","Action":"s3:*","Resource":"*"}}"#
        let policies = CallerPolicies([], limits: [], denials: [try UserPolicy(Array(text.utf8))])
        #expect(policies?.judge(question()) == (isDenial ? .denied : .silent))
        let arn = JSONValue.string("arn:aws:iam::AUTH_lab:user/bea")
        #expect(try PolicyPrincipals(arn, not: nil, isDenial: isDenial).match(question().caller) == isDenial)
    }
}
