import Access

/// The stages that a request of either API passes, in this order, before its handler runs.
///
/// A stage either responds with an error or calls `proceed(after:)`, at once or after a lookup. A request that
/// touches several objects, such as a copy or a bulk delete, applies the same checks to each of them with `reach`.
enum PipelineStage: UInt8 {
    /// Establishes the caller's identity, from a token or from the signature that the API has verified.
    case authenticate
    /// Checks policies, ownership and ACLs, and looks up the container.
    case authorize
    /// Applies the `Deny` statements of policies to a request of the Swift API.
    case denials
    /// Waits for the limits of the user, the account and the bucket.
    case throttle
    /// Checks the container's and the account's quotas before an object is written.
    case quota
    /// Waits for the request's turn where operators limit rates.
    case rateLimit
}

extension GatewayRequest {
    /// Takes the request through all stages and then runs its handler.
    final func enterPipeline(for action: Authorization.Action) {
        access = action
        runStage(.authenticate)
    }

    /// Goes on to the next stage, or to the handler after the last one.
    final func proceed(after stage: PipelineStage) {
        if let next = PipelineStage(rawValue: stage.rawValue + 1) { runStage(next) } else { run() }
    }

    private func runStage(_ stage: PipelineStage) {
        switch stage {
        case .authenticate: authenticateCaller()
        case .authorize: authorize(access)
        case .denials: checkDenials()
        case .throttle: RequestThrottle.admit(self) { $0.proceed(after: .throttle) }
        case .quota: checkQuotas()
        case .rateLimit: limitRate()
        }
    }
}
