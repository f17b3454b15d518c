import JSON
import OpenAPI
import PlatformKit
import SQL
import TestDatabases
import Testing

/// The manual's example, as a caller and the API description see it.
final class TypedRouteTests {
    private let place = TestDatabase()
    private var service: Service

    init() throws {
        let handlers = NoteHandlers(
            database: try Database(path: place.path, migrations: [Note.migration]), world: .system())
        service = Service(
            name: "notes", routes: handlers.routes, dialect: Dialect(), caller: { _ in nil }, challenge: { _ in "" },
            fault: { fault, _ in ["message": fault.message] })
        service.versions = Microversions(of: "notes", Microversion(1, 0)...Microversion(1, 2))
    }

    private func send(
        _ method: String, _ id: NoteID? = nil, query: NoteQuery = NoteQuery(), body: JSONValue = .null, minor: Int = 2
    ) throws -> Reply {
        try LocalService(service) { _ in }.send(
            method, ["notes"] + (id.map { [$0.text] } ?? []), query: query.parameters, version: Microversion(1, minor),
            body: body, as: .service("test", in: "project"), requestID: "request")
    }

    @Test func anUpdateTellsAbsentFromNull() throws {
        let created = try send("POST", body: ["note": ["title": " first ", "color": "red"]])
        let note = try created.view(NoteView.self)
        #expect(created.status == 201 && note.title == "first")
        let renamed: NoteView = try send("PUT", note.id, body: Update(NoteRequest { $0.title = "b" }).requestBody())
            .view()
        #expect(renamed.title == "b" && renamed.color == "red")
        let cleared: NoteView = try send("PUT", note.id, body: Update(NoteRequest { $0.color = nil }).requestBody())
            .view()
        #expect(cleared.title == "b" && cleared.color == nil)
    }

    @Test func listsAreFilteredAndPaged() throws {
        for title in ["a", "a", "a", "b"] { _ = try send("POST", body: NoteRequest { $0.title = title }.requestBody()) }
        var query = NoteQuery { $0.title = "a" }
        query.page.limit = 2
        let first = try send("GET", query: query, minor: 1)
        #expect(first.body?["notes"]?.array?.map { $0.members?.map(\.name) } == [["id", "title"], ["id", "title"]])
        #expect(first.body?["notes_links"]?.array?.count == 1)
        query.page.marker = try first.view([NoteView].self, minor: 1).last?.id.text
        #expect(try send("GET", query: query).view([NoteView].self).map(\.title) == ["a"])
    }

    @Test func theDescriptionComesFromTheTypes() throws {
        let text = try OpenAPIDescription(of: service).text
        #expect(text.contains("title: {type: string, minLength: 1, maxLength: 255}"))
        #expect(text.contains(#"color: {type: [string, "null"], enum: [red, green, null], x-since: "1.2"}"#))
        #expect(text.contains("{name: title, in: query, schema: {type: string}}"))
        #expect(text.contains("required: [title]") && text.contains("required: [id, title]"))
    }
}
