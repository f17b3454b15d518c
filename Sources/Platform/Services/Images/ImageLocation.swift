import SQL

/// What a store has of an image.
struct ImageLocation: Equatable, Sendable {
    enum State: String, Sendable {
        /// They can be read, once the image is active.
        case there
        /// A client has sent them for an import.
        case staged
        /// They came from the web, and count when all stores have them.
        case fetched
        /// An import is to bring them.
        case awaited
        /// The last import did not.
        case failed
    }

    /// Its number.
    let store: Int
    let state: State
    /// `nil`: there are none.
    let upload: ImageData.Upload?

    private init?(_ row: SQLRow) {
        guard let state = row.text("state").flatMap({ State(rawValue: $0) }), let store = row.integer("store") else {
            return nil
        }
        self.state = state
        self.store = Int(store)
        upload = row.text("upload").map { ImageData.Upload(store: Int(store), name: $0) }
    }

    static func all(of image: String, _ rows: SQLConnection) throws -> [ImageLocation] {
        try rows.rows("SELECT * FROM location WHERE image_id = ? ORDER BY store", [.text(image)]).compactMap {
            ImageLocation($0)
        }
    }

    /// The store has these objects, whatever it had to do with the image before.
    static func set(_ state: State, _ upload: ImageData.Upload, of image: String, _ rows: SQLConnection) throws {
        try rows.run(
            """
            INSERT INTO location (image_id, store, state, upload) VALUES (?, ?, ?, ?)
            ON CONFLICT (image_id, store) DO UPDATE SET state = excluded.state, upload = excluded.upload
            """,
            [.text(image), .integer(Int64(upload.store)), .text(state.rawValue), .text(upload.name)])
    }

    /// An import is to bring the bytes to a store that has none.
    static func expect(_ store: Int, of image: String, _ rows: SQLConnection) throws {
        try rows.run(
            "INSERT INTO location (image_id, store, state) VALUES (?, ?, ?)",
            [.text(image), .integer(Int64(store)), .text(State.awaited.rawValue)])
    }

    static func remove(_ store: Int, of image: String, _ rows: SQLConnection) throws {
        try rows.run("DELETE FROM location WHERE image_id = ? AND store = ?", [.text(image), .integer(Int64(store))])
    }

    /// A store has none of the bytes that it was to get.
    static func fail(_ store: Int, of image: String, _ rows: SQLConnection) throws {
        try rows.run(
            """
            INSERT INTO location (image_id, store, state) VALUES (?, ?, ?)
            ON CONFLICT (image_id, store) DO UPDATE SET state = excluded.state, upload = NULL
            """,
            [.text(image), .integer(Int64(store)), .text(State.failed.rawValue)])
    }

    /// Stores that were to get the bytes don't.
    static func failAwaited(_ image: String, _ rows: SQLConnection) throws {
        try rows.run(
            "UPDATE location SET state = ? WHERE image_id = ? AND state = ?",
            [.text(State.failed.rawValue), .text(image), .text(State.awaited.rawValue)])
    }

    /// Another import begins.
    static func forgetFailures(_ image: String, _ rows: SQLConnection) throws {
        try rows.run(
            "DELETE FROM location WHERE image_id = ? AND state = ?", [.text(image), .text(State.failed.rawValue)])
    }
}
