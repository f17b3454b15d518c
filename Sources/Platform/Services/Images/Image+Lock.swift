extension Image {
    /// For the count of all imports, and the catalog's pulls. It comes before the other locks.
    static let importsLock = "all imports"

    /// What a write to an image, its members, tasks or locations holds on PostgreSQL. A check of the owner's limits then
    /// locks the project.
    static func lock(_ id: String) -> String { "image \(id)" }
}
