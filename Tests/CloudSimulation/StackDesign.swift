import JSON
import PlatformKit

/// A template with a server, its port and its volume. Each field stands for one kind of change.
struct StackDesign: Sendable {
    // Changes in place.
    var label = "first"
    var volumeSize = 1
    var flavor = "1"
    /// The size of a nested stack of further volumes.
    var spareVolumes = 0

    /// A change replaces the server, or rebuilds it.
    var userData = "first"
    var rebuilds = false
    /// A change replaces the volume.
    var volumeHasImage = false
    /// A change replaces the port.
    var portIsOnOtherNetwork = false

    /// Whether a last resource fails when all the others are done.
    var fails = false

    /// The names of its resources, and of those in the nested stack.
    var names: [String] { ["port", "server", "volume", "attachment"] + (0..<spareVolumes).map { "\($0)" } }

    func with(_ change: (inout StackDesign) -> Void) -> StackDesign {
        var copy = self
        change(&copy)
        return copy
    }

    func template(image: String, networks: [String]) -> JSONValue {
        func resource(_ type: String, _ properties: JSONValue, after others: JSONValue = []) -> JSONValue {
            ["type": .string(type), "properties": properties, "depends_on": others]
        }
        let port: JSONValue = ["name": .string(label), "network": .string(networks[portIsOnOtherNetwork ? 1 : 0])]
        let volume: JSONValue = [
            "name": .string(label), "size": .integer(volumeSize), "image": volumeHasImage ? .string(image) : .null,
        ]
        let server: JSONValue = [
            "image": .string(image), "flavor": .string(flavor), "metadata": ["label": .string(label)],
            "user_data": .string(userData), "user_data_update_policy": rebuilds ? "REBUILD" : "REPLACE",
            "networks": [["port": ["get_resource": "port"]], ["network": .string(networks[0])]],
        ]
        let attachment: JSONValue = [
            "instance_uuid": ["get_resource": "server"], "volume_id": ["get_resource": "volume"],
        ]
        var resources = [
            JSONMember("port", resource("OS::Neutron::Port", port)),
            JSONMember("volume", resource("OS::Cinder::Volume", volume)),
            JSONMember("server", resource("OS::Nova::Server", server)),
            JSONMember("attachment", resource("OS::Cinder::VolumeAttachment", attachment)),
        ]
        if spareVolumes > 0 {
            let group: JSONValue = [
                "count": .integer(spareVolumes), "resource_def": ["type": "OS::Cinder::Volume", "properties": volume],
            ]
            resources.append(JSONMember("spares", resource("OS::Heat::ResourceGroup", group)))
        }
        if fails {
            let others = JSONValue.array(resources.map { .string($0.name) })
            resources.append(JSONMember("last", resource("OS::Heat::TestResource", ["fail": true], after: others)))
        }
        return ["heat_template_version": "2021-04-16", "resources": .object(resources)]
    }
}
