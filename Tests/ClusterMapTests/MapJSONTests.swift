import ClusterMap
import JSON
import Testing

/// The JSON of a map's changes, as release 1.0.0 writes it.
@Suite struct MapJSONTests {
    private static let node =
        #"{"id": "0123456789abcdef0123456789abcdef", "name": "one", "host": "h", "storage_port": 1, "api_port": 2, "#
        + #""role": "all", "region": 1, "zone": 3, "state": "active", "number": 4, "cloud_database": "sqlite", "#
        + #""maintenance": true, "wire": 12, "format_level": 2}"#

    private func read(_ text: String) throws -> MapChange { try JSONValue(parsing: text.utf8).read() }

    @Test(arguments: [
        #"{"change": "add-node", "node": \#(node), "devices": [{"name": "d", "path": "/d", "weight": 1.0, "#
            + #""class": "ssd", "size": 5}], "token": "t", "expiry": 6}"#,
        #"{"change": "add-policy", "policy": {"name": "p", "aliases": ["q"], "default": false, "deprecated": false, "#
            + #""consistency": "strong", "compression": "lz4", "class": "hdd", "removed": true, "#
            + #""target_replicas": 3}, "replicas": null}"#,
        #"{"change": "move-devices", "moves": [{"id": 1, "from": "/a", "to": "/b"}]}"#,
        #"{"change": "set-cloud-database", "node": "one", "force": false, "database": null}"#,
        #"{"change": "describe-node", "id": "i", "wire": 12, "classes": {"2": "ssd", "10": "hdd"}}"#,
        #"{"change": "change-settings", "settings": {"a": "1", "bB": ""}}"#,
    ])
    func aChangeKeepsItsBytes(_ text: String) throws {
        #expect(try read(text).json.text == text)
    }

    @Test(arguments: [
        (#"{"change": "remove-node", "name": "one", "force": "true"}"#, "'force' is not of type 'boolean'"),
        (#"{"change": "forget-nodes", "names": ["one", 2]}"#, "'names[1]' is not of type 'string'"),
        (#"{"change": "set-cloud-database", "node": "one"}"#, "'database' is missing"),
        (#"{"change": "set-cloud-database", "node": "one", "database": "x"}"#, "'database' has an invalid value"),
        (#"{"change": "add-policy", "policy": {"erasure": "x"}}"#, "'policy.erasure' has an invalid value"),
        (
            #"{"change": "add-device", "node": "one", "device": {"name": "d", "path": "/d", "weight": 1, "size": "5"}}"#,
            "'device.size' is not of type 'integer'"
        ),
    ])
    func aWrongTypeIsRefused(_ text: String, _ message: String) {
        let error = #expect(throws: InvalidValue.self) { try read(text) }
        #expect(error?.description == message)
    }
}
