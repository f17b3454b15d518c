import JSON
import PlatformKit
import SQL
import Throttling

extension Passwords {
    /// `isRight`, unless the client has to wait after wrong passwords. Then it throws `SignInThrottle.Refusal`.
    ///
    /// - Parameter name: stands for a user who does not exist, so that the waits do not tell who does.
    func isRight(_ password: String, of user: SQLRow?, named name: [String?], from address: String?) throws -> Bool {
        // With the stored hash in it, a new password ends all waits.
        let key = user.map { ["user", $0.text("id"), $0.text("password")] } ?? ["unknown"] + name
        return try throttle.attempt(user: key, password: password, from: address) {
            try isRight(password, of: user) ? true : nil
        } ?? false
    }
}

extension Reply {
    init(_ refusal: SignInThrottle.Refusal) {
        let error: JSONValue = ["code": 429, "message": .string(refusal.message), "title": "Too Many Requests"]
        self.init(429, ["error": error], headers: [("Retry-After", "\(refusal.seconds)")])
    }
}
