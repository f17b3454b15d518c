// A handler takes the call and up to two inputs, a query and a request, and returns its view:
//
//     Route(.post, "/volumes", .member("volume:create"), 202, run: create)
//     func create(_ call: Call, _ request: CreateVolumeRequest) throws -> VolumeView
extension Route {
    package enum Method: String, Sendable { case get, head, post, put, patch, delete }

    package init<First: RouteInput, Second: RouteInput, View: RouteOutput>(
        _ method: Method, _ path: String, _ rule: Rule, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call, First, Second) throws -> View
    ) {
        let (signature, respond) = RouteSignature.of(options, handler)
        self.init(method.rawValue.uppercased(), path, rule, isStreaming: signature.isStreaming, respond)
        self.signature = signature
    }

    package init<View: RouteOutput>(
        _ method: Method, _ path: String, _ rule: Rule, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call) throws -> View
    ) {
        self.init(method, path, rule, options) { (call, _: NoInput, _: NoInput) in try handler(call) }
    }

    package init<Input: RouteInput, View: RouteOutput>(
        _ method: Method, _ path: String, _ rule: Rule, _ options: RouteOption = [],
        run handler: @escaping @Sendable (Call, Input) throws -> View
    ) {
        self.init(method, path, rule, options) { (call, input: Input, _: NoInput) in try handler(call, input) }
    }
}
