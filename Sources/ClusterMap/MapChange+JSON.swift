import Daemon
package import Ring

extension MapChange: Decodable {
    /// The change as it is asked for over the wire.
    package var json: JSONValue {
        func object(_ kind: String, _ fields: KeyValuePairs<String, any Encodable>) -> JSONValue {
            JSONValue(fields: ["change": kind]).adding(fields)
        }
        switch self {
        case .addNode(let node, let devices, let token):
            let list = devices.map(\.json)
            return object("add-node", ["node": node.json, "devices": list, "token": token.id, "expiry": token.expiry])
        case .moveNode(let id, let host, let storagePort, let apiPort):
            return object("move-node", ["id": id, "host": host, "storage_port": storagePort, "api_port": apiPort])
        case .drainNode(let name): return object("drain-node", ["name": name])
        case .removeNode(let name, let force): return object("remove-node", ["name": name, "force": force])
        case .forgetNodes(let names): return object("forget-nodes", ["names": names])
        case .addDevice(let node, let device): return object("add-device", ["node": node, "device": device.json])
        case .drainDevice(let id): return object("drain-device", ["id": id])
        case .removeDevice(let id, let force): return object("remove-device", ["id": id, "force": force])
        case .replaceDevice(let id, let path): return object("replace-device", ["id": id, "path": path])
        case .moveDevices(let moves): return object("move-devices", ["moves": moves])
        case .setWeight(let id, let weight): return object("set-weight", ["id": id, "weight": weight])
        case .rebalance(let settled): return object("rebalance", ["settled": settled])
        case .settle(let version): return object("settle", ["version": version])
        case .settleWithout(let devices, let version):
            return object("settle-without", ["devices": devices, "version": version])
        case .encryptLinks(let isOn): return object("encrypt-links", ["on": isOn])
        case .addPolicy(let policy, let replicas):
            return object("add-policy", ["policy": policy.json, "replicas": replicas])
        case .changePolicy(let name, let policy): return object("change-policy", ["name": name, "policy": policy.json])
        case .setCloudDatabase(let node, let database, let force):
            return object("set-cloud-database", ["node": node, "force": force, "database": database?.text])
        case .setControlPlane(let node, let joins): return object("set-control-plane", ["node": node, "joins": joins])
        case .moveControlRole(let from, let to): return object("move-control-role", ["from": from, "to": to])
        case .setMaintenance(let name, let isOn): return object("set-maintenance", ["name": name, "on": isOn])
        case .describeNode(let id, let wireVersion, let classes):
            let members = classes.sorted { $0.key < $1.key }.map { JSONMember("\($0.key)", .string($0.value.rawValue)) }
            return object("describe-node", ["id": id, "wire": wireVersion, "classes": JSONValue.object(members)])
        case .setClass(let id, let deviceClass): return object("set-class", ["id": id, "class": deviceClass])
        case .removePolicy(let name): return object("remove-policy", ["name": name])
        case .finishUpgrade(let level, let checked):
            return object("finish-upgrade", ["level": level.rawValue, "nodes": checked])
        case .changeSettings(let settings): return object("change-settings", ["settings": settings])
        }
    }

    /// The same for a change that may be made only to this version of the map.
    package func json(checkedAt version: UInt64) -> JSONValue { json.adding(["checked": version]) }

    /// Throws for anything that `json` did not write.
    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        let force = try object["force", default: false]
        switch try object["change"] as String {
        case "add-node":
            let node: MapNode = try object["node"]
            let id: String = try object["token", where: { $0.utf8.count <= ClusterMap.Limit.name }]
            let token = try UsedToken(id: id, expiry: object["expiry"], node: node.id)
            self = try .addNode(node, devices: object["devices"], token: token)
        case "move-node":
            self = try .moveNode(
                id: object["id"], host: object.host(), storagePort: object.storagePort(), apiPort: object.apiPort())
        case "drain-node": self = try .drainNode(name: object["name"])
        case "remove-node": self = try .removeNode(name: object["name"], force: force)
        case "forget-nodes": self = try .forgetNodes(names: object["names", where: { !$0.isEmpty }])
        case "add-device": self = try .addDevice(node: object["node"], object["device"])
        case "drain-device": self = try .drainDevice(id: object["id"])
        case "remove-device": self = try .removeDevice(id: object["id"], force: force)
        case "replace-device": self = try .replaceDevice(id: object["id"], path: object.devicePath())
        case "move-devices":
            self = try .moveDevices(object["moves", where: { $0.map(\.to).allSatisfy(MapDevice.isPath) }])
        case "set-weight": self = try .setWeight(id: object["id"], weight: object.weight())
        case "rebalance": self = try .rebalance(settled: object["settled", default: false])
        case "settle": self = try .settle(version: object["version", where: { $0 > 0 }])
        case "settle-without":
            self = try .settleWithout(devices: object["devices"], version: object["version", where: { $0 > 0 }])
        case "encrypt-links": self = try .encryptLinks(object["on"])
        case "add-policy":
            let replicas: Int? = try object["replicas", where: { (1...16).contains($0 ?? 1) }]
            self = try .addPolicy(object["policy"], replicas: replicas)
        case "change-policy": self = try .changePolicy(name: object["name"], object["policy"])
        case "set-cloud-database":
            // Only an explicit null makes the map forget the node's database.
            let isNull = try JSONValue(from: decoder)["database"] == .null
            let database = try isNull ? nil : object.parse("database", with: CloudDatabase.init) as CloudDatabase
            self = try .setCloudDatabase(node: object["node"], database, force: force)
        case "set-control-plane": self = try .setControlPlane(node: object["node"], joins: object["joins"])
        case "move-control-role": self = try .moveControlRole(from: object["from"], to: object["to"])
        case "set-maintenance": self = try .setMaintenance(name: object["name"], object["on"])
        case "describe-node":
            var classes: [Int: DeviceClass] = [:]
            for (name, found) in try object["classes"] as [String: DeviceClass] {
                guard let device = Int(name) else { throw object.invalid("classes") }
                classes[device] = found
            }
            self = try .describeNode(id: object["id"], wireVersion: object["wire"], classes: classes)
        case "set-class": self = try .setClass(id: object["id"], object["class"])
        case "remove-policy": self = try .removePolicy(name: object["name"])
        case "finish-upgrade":
            self = try .finishUpgrade(FormatLevel(rawValue: object["level"]), checked: object["nodes"])
        case "change-settings": self = try .changeSettings(object.settings())
        default: throw object.invalid("change")
        }
    }
}

extension MapChange {
    /// What `json` or `json(checkedAt:)` has written.
    package struct Request {
        package let change: MapChange
        package let checked: Int?

        package init(_ bytes: [UInt8]) throws(MapRefusal) {
            do {
                let json = try JSONValue(parsing: bytes)
                change = try json.read()
                checked = try json.read(as: JSONObject.self)["checked"]
            } catch { throw MapRefusal("this version does not support the change: \(error)") }
        }
    }
}

extension NewDevice: Decodable {
    var json: JSONValue { JSONValue(fields: ["name": name, "path": path, "weight": weight]).merging(disk.json) }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        try self.init(name: object["name", where: MapNode.isName], path: object.devicePath(), weight: object.weight())
        disk = try DiskFacts(object)
    }
}
