import JSON
import PlatformKit

/// `nil` if a call is refused with 404.
func unlessMissing<Value>(_ call: () throws -> Value) throws -> Value? {
    do { return try call() } catch let fault as Fault where fault.status == 404 { return nil }
}

/// The quotas with these names, all without a limit.
func unlimited(_ names: String...) -> JSONValue { .object(names.map { JSONMember($0, .integer(Quotas.unlimited)) }) }
