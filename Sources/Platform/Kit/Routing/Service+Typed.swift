extension Service {
    /// A service whose routes name their types. `fault` makes the body of an error from it and its status's title.
    package init<FaultView: FieldValue>(
        name: String, routes: [Route], dialect: Dialect,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?,
        challenge: @escaping @Sendable (_ base: String) -> String, countsLastSlash: Bool = false,
        fault: @escaping @Sendable (Fault, _ title: String) -> FaultView
    ) {
        self.init(name: name, routes: routes, caller: caller, challenge: challenge, countsLastSlash: countsLastSlash) {
            FaultView.envelope.wrap(fault($0, $1).json(Coding(.response, dialect: dialect)))
        }
        self.dialect = dialect
        faultSchema = FaultView.bodySchema(in: nil)
    }
}
