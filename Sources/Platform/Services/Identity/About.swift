import JSON
import PlatformKit

/// What the service says of itself, which clients ask first.
struct About: Sendable {
    /// All routes but these.
    let others: [Route]

    private static let vocabulary = "https://docs.openstack.org/api/openstack-identity/3"
    private static let homeType = "application/json-home"

    var routes: [Route] {
        [
            Route("GET", "/", .open) { call in
                home(call, below: "")
                    ?? Reply(
                        300, ["versions": ["values": [version(call)]]], headers: [("Location", "\(call.base)/v3/")])
            },
            Route("GET", "/v3", .open) { call in home(call, below: "/v3") ?? Reply(200, ["version": version(call)]) },
        ]
    }

    /// Which resources there are, for who wants that (draft-nottingham-json-home). `/v3/users/{id}/groups` is `user_groups`.
    private func home(_ call: Call, below root: String) -> Reply? {
        guard call.header("accept")?.contains(Self.homeType) ?? false else { return nil }
        var resources: [String: JSONValue] = [:]
        for route in others {
            var (words, path, variables, place) = ([String](), "/v3", [JSONMember](), Self.vocabulary)
            for part in route.path.split(separator: "/").dropFirst() {
                guard part.hasPrefix("{"), let plural = words.popLast() else {
                    if part.hasPrefix("OS-") { place += "/ext/\(part)/1.0" } else { words.append(String(part)) }
                    path += "/\(part)"
                    continue
                }
                let one = plural == "policies" ? "policy" : String(plural.dropLast(plural.hasSuffix("s") ? 1 : 0))
                let own = String(part.dropFirst().dropLast())
                let name = one == plural ? own : "\(one)_id"
                words += one == plural ? [one, own] : [one]
                path += "/{\(name)}"
                variables.append(JSONMember(name, .string("\(Self.vocabulary)/param/\(name)")))
            }
            let link = JSONValue.string(String(path.dropFirst(root.count)))
            resources["\(place)/rel/\(words.joined(separator: "_"))"] =
                variables.isEmpty ? ["href": link] : ["href-template": link, "href-vars": .object(variables)]
        }
        var reply = Reply(
            200, ["resources": .object(resources.sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value) })])
        reply.type = Self.homeType
        return reply
    }

    private func version(_ call: Call) -> JSONValue {
        [
            "id": "v3.14", "status": "stable", "updated": "2020-04-07T00:00:00Z",
            "links": [["rel": "self", "href": .string("\(call.base)/v3/")]],
            "media-types": [
                ["base": "application/json", "type": "application/vnd.openstack.identity-v3+json"]
            ],
        ]
    }
}
