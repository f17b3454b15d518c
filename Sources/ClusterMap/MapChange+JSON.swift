import Daemon
package import Ring

extension MapChange {
    /// The change as it is asked for over the wire.
    package var json: JSONValue {
        func object(_ kind: String, _ members: [JSONMember]) -> JSONValue {
            .object([JSONMember("change", .string(kind))] + members)
        }
        switch self {
        case .addNode(let node, let devices, let token):
            return object(
                "add-node",
                [
                    JSONMember("node", node.json), JSONMember("devices", .array(devices.map(\.json))),
                    JSONMember("token", .string(token.id)), JSONMember("expiry", .integer(token.expiry)),
                ])
        case .moveNode(let id, let host, let storagePort, let apiPort):
            return object(
                "move-node",
                [
                    JSONMember("id", .string(id)), JSONMember("host", .string(host)),
                    JSONMember("storage_port", .integer(storagePort)), JSONMember("api_port", .integer(apiPort)),
                ])
        case .drainNode(let name): return object("drain-node", [JSONMember("name", .string(name))])
        case .removeNode(let name, let force):
            return object("remove-node", [JSONMember("name", .string(name)), JSONMember("force", .bool(force))])
        case .forgetNodes(let names):
            return object("forget-nodes", [JSONMember("names", .array(names.map { .string($0) }))])
        case .addDevice(let node, let device):
            return object("add-device", [JSONMember("node", .string(node)), JSONMember("device", device.json)])
        case .drainDevice(let id): return object("drain-device", [JSONMember("id", .integer(id))])
        case .removeDevice(let id, let force):
            return object("remove-device", [JSONMember("id", .integer(id)), JSONMember("force", .bool(force))])
        case .replaceDevice(let id, let path):
            return object("replace-device", [JSONMember("id", .integer(id)), JSONMember("path", .string(path))])
        case .moveDevices(let moves): return object("move-devices", [JSONMember("moves", .array(moves.map(\.json)))])
        case .setWeight(let id, let weight):
            return object("set-weight", [JSONMember("id", .integer(id)), JSONMember("weight", .number(weight))])
        case .rebalance(let settled): return object("rebalance", [JSONMember("settled", .bool(settled))])
        case .settle(let version): return object("settle", [JSONMember("version", .integer(Int(clamping: version)))])
        case .encryptLinks(let isOn): return object("encrypt-links", [JSONMember("on", .bool(isOn))])
        case .addPolicy(let policy, let replicas):
            return object(
                "add-policy",
                [JSONMember("policy", policy.json), JSONMember("replicas", replicas.map { .integer($0) } ?? .null)])
        case .changePolicy(let name, let policy):
            return object("change-policy", [JSONMember("name", .string(name)), JSONMember("policy", policy.json)])
        case .setCloudDatabase(let node, let database, let force):
            return object(
                "set-cloud-database",
                [
                    JSONMember("node", .string(node)), JSONMember("force", .bool(force)),
                    JSONMember("database", database.map { .string($0.text) } ?? .null),
                ])
        case .setControlPlane(let node, let joins):
            return object("set-control-plane", [JSONMember("node", .string(node)), JSONMember("joins", .bool(joins))])
        case .moveControlRole(let from, let to):
            return object("move-control-role", [JSONMember("from", .string(from)), JSONMember("to", .string(to))])
        case .setMaintenance(let name, let isOn):
            return object("set-maintenance", [JSONMember("name", .string(name)), JSONMember("on", .bool(isOn))])
        case .describeNode(let id, let wireVersion, let classes):
            let members = classes.sorted { $0.key < $1.key }.map { JSONMember("\($0.key)", .string($0.value.rawValue)) }
            return object(
                "describe-node",
                [JSONMember("id", .string(id)), JSONMember("wire", .integer(wireVersion)), JSONMember("classes", .object(members))])
        case .setClass(let id, let deviceClass):
            return object("set-class", [JSONMember("id", .integer(id)), JSONMember("class", .string(deviceClass.rawValue))])
        case .removePolicy(let name): return object("remove-policy", [JSONMember("name", .string(name))])
        case .finishUpgrade(let level, let checked):
            return object(
                "finish-upgrade",
                [JSONMember("level", .integer(level.rawValue)), JSONMember("nodes", .array(checked.map { .string($0) }))])
        case .changeSettings(let settings): return object("change-settings", [JSONMember("settings", settings.json)])
        }
    }

    /// The same for a change that may be made only to this version of the map.
    package func json(checkedAt version: UInt64) -> JSONValue {
        guard case .object(let members) = json else { return json }
        return .object(members + [JSONMember("checked", .integer(Int(clamping: version)))])
    }

    /// `nil` for anything that `json` did not write.
    package init?(json: JSONValue) {
        func text(_ name: String) -> String? { json[name]?.string }
        func number(_ name: String) -> Int? { json[name]?.integer }
        let force = json["force"] == .bool(true)
        switch (text("change"), number("id")) {
        case ("add-node", _):
            guard let node = json["node"].flatMap({ MapNode(json: $0) }), let token = text("token"),
                token.utf8.count <= ClusterMap.Limit.name, let expiry = number("expiry")
            else { return nil }
            let listed = json["devices"]?.array ?? []
            let devices = listed.compactMap { NewDevice(json: $0) }
            guard devices.count == listed.count else { return nil }
            self = .addNode(node, devices: devices, token: UsedToken(id: token, expiry: expiry, node: node.id))
        case ("move-node", _):
            guard let id = text("id"), let host = text("host"), (1...ClusterMap.Limit.host).contains(host.utf8.count),
                let storagePort = number("storage_port"), (1...65_535).contains(storagePort),
                let apiPort = number("api_port"), (0...65_535).contains(apiPort)
            else { return nil }
            self = .moveNode(id: id, host: host, storagePort: storagePort, apiPort: apiPort)
        case ("drain-node", _):
            guard let name = text("name") else { return nil }
            self = .drainNode(name: name)
        case ("remove-node", _):
            guard let name = text("name") else { return nil }
            self = .removeNode(name: name, force: force)
        case ("forget-nodes", _):
            guard let names = json["names"]?.array?.compactMap(\.string), !names.isEmpty else { return nil }
            self = .forgetNodes(names: names)
        case ("add-device", _):
            guard let node = text("node"), let device = json["device"].flatMap({ NewDevice(json: $0) }) else {
                return nil
            }
            self = .addDevice(node: node, device)
        case ("drain-device", let id?): self = .drainDevice(id: id)
        case ("remove-device", let id?): self = .removeDevice(id: id, force: force)
        case ("replace-device", let id?):
            guard let path = text("path"), (1...ClusterMap.Limit.path).contains(path.utf8.count) else { return nil }
            self = .replaceDevice(id: id, path: path)
        case ("move-devices", _):
            let moves = json["moves"]?.array?.compactMap { DeviceMove(json: $0) }
            guard let moves, moves.count == json["moves"]?.array?.count else { return nil }
            self = .moveDevices(moves)
        case ("set-weight", let id?):
            guard let weight = json["weight"]?.double, weight >= 0, weight.isFinite else { return nil }
            self = .setWeight(id: id, weight: weight)
        case ("rebalance", _): self = .rebalance(settled: json["settled"] == .bool(true))
        case ("settle", _):
            guard let version = number("version"), version > 0 else { return nil }
            self = .settle(version: UInt64(version))
        case ("encrypt-links", _):
            guard case .bool(let isOn)? = json["on"] else { return nil }
            self = .encryptLinks(isOn)
        case ("add-policy", _):
            guard let policy = json["policy"].flatMap({ MapPolicy(json: $0) }) else { return nil }
            let replicas = number("replicas")
            guard (1...16).contains(replicas ?? 1) else { return nil }
            self = .addPolicy(policy, replicas: replicas)
        case ("change-policy", _):
            guard let name = text("name"), let policy = json["policy"].flatMap({ MapPolicy(json: $0) }) else {
                return nil
            }
            self = .changePolicy(name: name, policy)
        case ("set-cloud-database", _):
            let database = text("database").flatMap { CloudDatabase(text: $0) }
            guard let node = text("node"), database != nil || json["database"] == .null else { return nil }
            self = .setCloudDatabase(node: node, database, force: force)
        case ("set-control-plane", _):
            guard let node = text("node"), case .bool(let joins)? = json["joins"] else { return nil }
            self = .setControlPlane(node: node, joins: joins)
        case ("move-control-role", _):
            guard let from = text("from"), let to = text("to") else { return nil }
            self = .moveControlRole(from: from, to: to)
        case ("set-maintenance", _):
            guard let name = text("name"), case .bool(let isOn)? = json["on"] else { return nil }
            self = .setMaintenance(name: name, isOn)
        case ("describe-node", _):
            guard let id = text("id"), let wire = number("wire"), case .object(let members)? = json["classes"] else { return nil }
            var classes: [Int: DeviceClass] = [:]
            for member in members {
                guard let device = Int(member.name), let found = member.value.string.flatMap({ DeviceClass(rawValue: $0) })
                else { return nil }
                classes[device] = found
            }
            self = .describeNode(id: id, wireVersion: wire, classes: classes)
        case ("set-class", let id?):
            guard let deviceClass = DiskFacts(json: json).deviceClass else { return nil }
            self = .setClass(id: id, deviceClass)
        case ("remove-policy", _):
            guard let name = text("name") else { return nil }
            self = .removePolicy(name: name)
        case ("finish-upgrade", _):
            guard let level = number("level"), let checked = json["nodes"]?.array else { return nil }
            self = .finishUpgrade(FormatLevel(rawValue: level), checked: checked.compactMap(\.string))
        case ("change-settings", _):
            guard let settings = json["settings"].flatMap({ [String: String](settings: $0) }) else { return nil }
            self = .changeSettings(settings)
        default: return nil
        }
    }
}

extension NewDevice {
    var json: JSONValue {
        .object([
            JSONMember("name", .string(name)), JSONMember("path", .string(path)),
            JSONMember("weight", .number(weight)),
        ] + disk.members)
    }

    init?(json: JSONValue) {
        guard let name = json["name"]?.string, MapNode.isName(name), let path = json["path"]?.string,
            (1...ClusterMap.Limit.path).contains(path.utf8.count), let weight = json["weight"]?.double, weight >= 0,
            weight.isFinite
        else { return nil }
        self.init(name: name, path: path, weight: weight)
        disk = DiskFacts(json: json)
    }
}
