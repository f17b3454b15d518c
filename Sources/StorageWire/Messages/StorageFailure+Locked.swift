extension StorageFailure {
    /// A replica's reply to a write that would replace a locked version.
    package static let locked = StorageFailure(.refused, "The version is locked.")
}
