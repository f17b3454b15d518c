extension Result {
    /// Like `init(catching:)`, for an async function.
    package init(awaiting body: () async throws(Failure) -> Success) async {
        do { self = .success(try await body()) } catch { self = .failure(error) }
    }
}
