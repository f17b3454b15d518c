import PlatformKit
import ServiceAPI

/// Only the consumers of secrets have a service.
struct ConsumerQuery: Query {
    var service: String?
    @Field(.inline) var window: Window
}

/// A consumer in the list of an item's consumers.
struct ConsumerView<Fields: Document>: Document {
    static var envelope: Envelope { "consumer" }

    @Field(.inline) var fields: Fields
    @Field(.inline) var state: KeyManagerState
}

/// The consumers of a secret or container.
struct ConsumerRoutes<Value: Item>: Sendable {
    typealias Fields = Value.ConsumerFields

    let context: Context

    private static var maxConsumers: Int { 1000 }

    func all(since minor: Int) -> [Route] {
        let path = "/\(Value.collection)/{id}/consumers"
        let name = "\(Value.table)_consumers"
        return [
            Route(.get, path, .anybody("\(name):get"), .since(minor), run: list),
            Route(.post, path, .anybody("\(name):post"), .since(minor), run: add),
            Route(.delete, path, .anybody("\(name):delete"), .since(minor), run: remove),
        ]
    }

    private func list(_ call: Call, _ input: Deferred<ConsumerQuery>) throws -> WindowView<ConsumerView<Fields>> {
        let all = try context.read(Value.self, call).consumers
        let query = try input.decode()
        let wanted = all.filter { query.service == nil || query.service == ($0.fields as? SecretConsumer)?.service }
        let views = wanted.map { consumer in
            ConsumerView<Fields> { view in
                view.fields = consumer.fields
                view.state = KeyManagerState(created: consumer.createdAt, updated: consumer.createdAt)
            }
        }
        return query.window.page(of: views, call)
    }

    private func add(_ call: Call, _ fields: Fields) throws -> Value.View {
        try context.change(Value.self, call, isOpenToReaders: true) { item, rows in
            guard !item.consumers.contains(where: { $0.fields == fields }) else { return }
            guard item.consumers.count < Self.maxConsumers else {
                throw Fault(403, "A \(Value.table) has at most \(Self.maxConsumers) consumers.")
            }
            try QuotaRoutes.requireRoom(for: "consumers", used: item.consumers.count, in: item.projectID, rows)
            item.consumers.append(Consumer(fields: fields, createdAt: context.world.now))
        }.view(for: call)
    }

    private func remove(_ call: Call, _ fields: Fields) throws -> Value.View {
        try context.change(Value.self, call, isOpenToReaders: true) { item, _ in
            guard let index = item.consumers.firstIndex(where: { $0.fields == fields }) else {
                throw Fault(404, "The consumer was not found.")
            }
            item.consumers.remove(at: index)
        }.view(for: call)
    }
}
