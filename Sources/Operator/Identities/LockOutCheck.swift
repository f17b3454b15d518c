package import JSON
package import RemoteCalls

/// What a command asks the identity service before it takes somebody's access away.
package enum LockOutCheck {
    /// The request has the ids of what goes (`user`, `group`, `project`, `role`, `domain`), and a store user's `name`.
    /// The response says whether no administrator would be left (`is_last`), and lists the service's own users of that
    /// name (`namesakes`, each with `id` and `enabled`). The timeout is short because an urgent lock-out waits for it.
    package static let call = NodeCall<JSONValue, JSONValue>("identity.check-lock-out", timeout: .seconds(5))
}
