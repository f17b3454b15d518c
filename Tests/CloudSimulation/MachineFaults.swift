import TestWorld

/// What can happen to a whole machine.
enum MachineFault: CaseIterable {
    case powerOff
    /// Its node and its guests keep running.
    case cutOff
    /// Its guests keep running while its node does not, and it is cut off.
    case freeze
}

extension SimulatedNode {
    func suffer(_ fault: MachineFault) throws {
        cloud.trace("\(name): \(fault)")
        isCutOff = true
        guard fault != .cutOff else { return try loseLeases() }
        try kill()
        if fault == .powerOff { host.crashGuests() }
    }

    func recover() throws {
        cloud.trace("\(name) is back")
        isCutOff = false
        if !isUp { try start() }
    }
}
