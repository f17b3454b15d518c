import JSON
import PlatformKit

/// `nil` if a call is refused with 404.
func unlessMissing<Value>(_ call: () throws -> Value) throws -> Value? {
    do { return try call() } catch let fault as Fault where fault.status == 404 { return nil }
}

/// The quotas with these names, all without a limit.
func unlimited(_ names: String...) -> JSONValue { .object(names.map { JSONMember($0, .integer(Quotas.unlimited)) }) }

/// Reads a list to its end. `page` gets the query parameter that continues it.
func allPages<Item>(marker: (Item) -> String, _ page: ([(name: String, value: String)]) throws -> [Item]) rethrows
    -> [Item]
{
    var all: [Item] = []
    while case let items = try page(all.last.map { [("marker", marker($0))] } ?? []), !items.isEmpty { all += items }
    return all
}
