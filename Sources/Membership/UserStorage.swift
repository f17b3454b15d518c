package import Access

/// The users file under a `UserService`. Its calls block.
package protocol UserStorage: Sendable {
    var path: String { get }
    /// Changes with every write; nil if there is no file.
    func fileVersion() throws(UserStore.Failure) -> FileVersion?
    /// Reads the users. Passing an earlier result makes that faster.
    func load(knowing known: UserFile?) throws(UserStore.Failure) -> UserFile
    /// Loads, changes and saves the users, excluding other editors.
    func edit<Result>(
        knowing known: UserFile?, _ change: (inout UserFile) throws(UserFile.Failure) -> Result
    ) throws(UserStore.Failure) -> Result
}

/// Whatever a `UserStorage` tells the versions of its file apart by.
package struct FileVersion: Equatable, Sendable {
    private let value: any Sendable
    private let equals: @Sendable (any Sendable) -> Bool

    package init<Value: Equatable & Sendable>(_ value: Value) {
        self.value = value
        equals = { ($0 as? Value) == value }
    }

    package static func == (left: FileVersion, right: FileVersion) -> Bool { left.equals(right.value) }
}

extension UserStore: UserStorage {
    package func fileVersion() throws(Failure) -> FileVersion? {
        guard let version = try version() else { return nil }
        return FileVersion(version)
    }
}
