/// Decides the service's options from what was typed, what the node has, and the answers to a few questions.
///
/// Options have the names of `ringfort up`, without dashes in front. A choice that has been made is never asked again.
package struct SetupPlan {
    /// Shows a question and returns the line that was typed. An empty one chooses the default.
    package typealias Ask = (String) throws -> String

    /// What is known of the machine and its node.
    package struct Machine {
        package var dataDirectory: String
        /// Whether the node has created or joined a cluster.
        package var hasNode = false
        /// Whether there are directories in `DIR/devices`.
        package var hasDeviceFolders = false
        package var hasHypervisorPackage = false
        /// The paths of `--device` that hold a disk of the node.
        package var ownDevices: [String] = []
        /// The options that the node remembers from its last start.
        package var remembered: [String: String] = [:]

        package init(dataDirectory: String) { self.dataDirectory = dataDirectory }
    }

    package private(set) var file: EnvironmentFile
    let machine: Machine
    private let fileBefore: EnvironmentFile

    private static let defaultReplicas = 3
    /// Each of these makes the network `public`.
    private static let publicNetworkOptions = ["external-network", "lan"]

    package init(typed: [String: String], file: EnvironmentFile, machine: Machine, ask: Ask) throws {
        self.file = file
        self.machine = machine
        fileBefore = file
        try take(typed)
        if !machine.hasNode {
            try chooseDevices(ask)
            try chooseAddress(ask)
        } else if typed["device"] != nil {
            try checkDevicePaths()
        }
        chooseCloud()
        if self["hypervisor"] == "true" { try choosePublicNetwork(ask) }
    }

    /// The option's value at the next start.
    package subscript(option: String) -> String? { Self.value(of: option, in: file, machine) }

    /// The option's value without this plan.
    package func valueBefore(_ option: String) -> String? { Self.value(of: option, in: fileBefore, machine) }

    package var devices: [String] { Self.paths(in: self["device"]) }

    static func paths(in list: String?) -> [String] { (list ?? "").split(separator: ",").map(String.init) }

    /// The file without what only joining needs.
    var fileAfterJoining: EnvironmentFile {
        var file = file
        for option in ["join-url", "token"] { file.set(Self.variable(option), to: nil) }
        return file
    }

    private static func variable(_ option: String) -> String {
        "RINGFORT_" + option.uppercased().replacing("-", with: "_")
    }

    private static func value(of option: String, in file: EnvironmentFile, _ machine: Machine) -> String? {
        let value = file.variables[variable(option)] ?? machine.remembered[option]
        let isFlag = ["hypervisor", "tls"].contains(option)
        guard let value, isFlag else { return value?.lowercased() == "none" ? nil : value }
        return "\(["true", "yes", "on", "1"].contains(value.lowercased()))"
    }

    private mutating func set(_ option: String, _ value: String) {
        file.set(Self.variable(option) + "_FILE", to: nil)
        file.set(Self.variable(option), to: value)
    }

    /// Whether the operator has set the option, in any way.
    private func isChosen(_ option: String) -> Bool {
        let variable = Self.variable(option)
        return (file.variables[variable] ?? file.variables[variable + "_FILE"] ?? machine.remembered[option]) != nil
    }

    private mutating func take(_ typed: [String: String]) throws {
        for (option, value) in typed.sorted(by: { $0.key < $1.key }) {
            guard !value.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) else {
                throw SetupError("--\(option) has a control character")
            }
            // The node has joined, so a repeated command needs no new token.
            if machine.hasNode, ["join-url", "token"].contains(option) { continue }
            let hasMoved = option == "device" && Set(machine.ownDevices + devices).isSuperset(of: Self.paths(in: value))
            if machine.hasNode, ["device", "replicas"].contains(option), self[option] != value, !hasMoved {
                throw SetupError("--\(option) is only for a new node. See `ringfort device` and `ringfort policy`")
            }
            set(option, value)
        }
        let isGiven = Self.publicNetworkOptions.map { (typed[$0] ?? "none").lowercased() != "none" }
        guard isGiven.contains(false) else { throw SetupError("--lan and --external-network exclude each other") }
        if typed["hypervisor"] == "true" || isGiven.contains(true), !machine.hasHypervisorPackage {
            throw SetupError("to run servers, install the package ringfort-hypervisor first")
        }
        if isGiven.contains(true), typed["hypervisor"] == nil { set("hypervisor", "true") }
        if typed["hypervisor"] == "false" {
            guard !isGiven.contains(true) else { throw SetupError("--lan and --external-network need a hypervisor") }
            // The node would refuse them. It remembers them for the day that it runs servers again.
            for option in Self.publicNetworkOptions + ["physical-network", "tunnel-address"] {
                file.set(Self.variable(option), to: nil)
            }
        }
        for (option, isGiven) in zip(Self.publicNetworkOptions, isGiven.reversed()) where isGiven {
            if self[option] != nil { set(option, "none") }
        }
    }

    private mutating func chooseDevices(_ ask: Ask) throws {
        var wasAsked = false
        if !isChosen("device"), !isChosen("devices"), !machine.hasDeviceFolders {
            let answer = try ask(
                "Directories for the data, one on each disk, separated by commas [\(machine.dataDirectory)]:")
            let paths = answer.split(separator: ",").map { String($0.drop { $0 == " " }) }
            wasAsked = !paths.isEmpty && paths != [machine.dataDirectory]
            if wasAsked { set("device", paths.joined(separator: ",")) }
        }
        try checkDevicePaths()
        let count = devices.count
        guard wasAsked, count < Self.defaultReplicas, self["join-url"] == nil, !isChosen("replicas"),
            try Self.confirm("Each replica needs a disk. Keep \(count) instead of 3?", default: false, ask)
        else { return }
        set("replicas", "\(count)")
    }

    private func checkDevicePaths() throws {
        for path in devices where !path.hasPrefix("/") || path.contains(where: { "\"\\".contains($0) }) {
            throw SetupError("a device is an absolute path without commas, double quotes and backslashes: \(path)")
        }
    }

    private mutating func chooseAddress(_ ask: Ask) throws {
        if let url = self["join-url"] {
            if !isChosen("tls"), url.lowercased().hasPrefix("https:") { set("tls", "true") }
            guard !isChosen("listen") else { return }
            guard let address = MachineNetwork.ownAddress(towards: url) else {
                throw SetupError("this machine has no route to \(url)")
            }
            return set("listen", address)
        }
        // A node that has run keeps its scheme, on which its clients depend.
        guard !isChosen("listen") || !machine.hasNode else { return }
        if !isChosen("listen") {
            let isShared = try Self.confirm("Serve other machines too, over HTTPS?", default: true, ask)
            let everywhere = self["advertise"]?.contains(":") == true ? "::" : "0.0.0.0"
            set("listen", isShared ? everywhere : "127.0.0.1")
        }
        let isShared = self["listen"].map { !["localhost", "::1"].contains($0) && !$0.hasPrefix("127.") } ?? false
        if isShared, !isChosen("tls"), !isChosen("tls-cert") { set("tls", "true") }
    }

    private mutating func chooseCloud() {
        if !isChosen("hypervisor"), machine.hasHypervisorPackage { set("hypervisor", "true") }
        // A machine without the package ringfort-hypervisor joins the store only.
        guard self["join-url"] == nil || self["hypervisor"] == "true" else { return }
        // A node that serves only objects stays that way.
        if !isChosen("cloud-port"), !machine.hasNode || self["hypervisor"] == "true" { set("cloud-port", "5000") }
    }

    private mutating func choosePublicNetwork(_ ask: Ask) throws {
        // With these, the operator makes the external networks.
        let others = ["physical-network", "cloud-database", "ovn-northbound", "join-url"]
        guard !(Self.publicNetworkOptions + others).contains(where: isChosen), machine.remembered["hypervisor"] == nil
        else { return }
        let answer = try ask(
            "Unused addresses of this machine's LAN for floating IPs, as FIRST-LAST [none: only this machine reaches them]:"
        )
        guard answer.isEmpty || answer == "none" else { return set("lan", answer) }
        guard let range = try MachineNetwork.freeRange() else {
            throw SetupError("this machine has routes to all the usual ranges. Choose one with --external-network")
        }
        set("external-network", range)
    }

    private static func confirm(_ question: String, default isYes: Bool, _ ask: Ask) throws -> Bool {
        switch try ask(question + (isYes ? " [Y/n]" : " [y/N]")).lowercased() {
        case "": isYes
        case "y", "yes": true
        case "n", "no": false
        default: throw SetupError("the answer is yes or no. Nothing was changed")
        }
    }
}
