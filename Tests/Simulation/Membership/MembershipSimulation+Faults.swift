import DeviceLog

extension MembershipSimulation {
    enum Fault: CaseIterable {
        case kill, powerLoss, blackout, crashInWrite, failingSync, pause, cut, partition, slowLink, clockJump, newPort
    }

    func makeFault() {
        guard isLoading, let kind = faultKinds.randomElement(using: &world.random) else { return }
        let (member, other) = (world.pick(members), world.pick(members))
        let way = Network.Way(from: member.number, to: other.number)
        let time = world.microseconds(1_000...(world.chance(0.5) ? 500_000 : 6_000_000))
        guard let process = member.process else { return }
        timeline.add("fault: \(kind) at node \(member.number) (\(time / 1_000_000) ms, other node \(other.number))")
        faults += 1
        switch kind {
        case .kill: restart(member, losesPower: false)
        case .powerLoss: restart(member, losesPower: true)
        case .blackout:
            for member in members where world.chance(0.8) { restart(member, losesPower: true) }
        case .crashInWrite: member.disk.files.plan.operationsUntilCrash = world.pick(1...15)
        case .failingSync:
            member.disk.files.plan.syncsUntilFailure = world.pick(1...3)
            world.after(time, in: outside) { member.disk.files.plan.syncsUntilFailure = nil }
        case .pause:
            process.life.stoppedUntil = world.now + time
            network.watch(member.number)
        case .cut: cut(world.chance(0.5) ? [way] : [way, way.back], for: time)
        case .partition:
            let numbers = members.map(\.number).shuffled(using: &world.random)
            let size = world.pick(1...numbers.count / 2)
            let ways = numbers[..<size].flatMap { one in numbers[size...].map { Network.Way(from: one, to: $0) } }
            cut(ways + ways.map(\.back), for: time)
        case .slowLink:
            network.slowDown(way, by: world.pick([10, 100, 1_000, 5_000]))
            world.after(time, in: outside) { [self] in network.speedUp(way) }
        case .clockJump: member.skew = Int64.random(in: -6_000_000...6_000_000, using: &world.random)
        case .newPort:
            // Always the same node: two that move at once may have no way to find each other.
            guard member.number == 2, member.token == nil else { return }
            restart(member, losesPower: false)
            member.port += 1
        }
    }

    private func cut(_ ways: [Network.Way], for time: UInt64) {
        for way in ways { network.cut(way) }
        world.after(time, in: outside) { [self] in
            for way in ways { network.heal(way) }
        }
    }

    func heal() {
        timeline.add("all faults end")
        network.healAll()
        network.repeats = false
        messageFaults = 0
        for member in members { member.disk.files.plan = FaultyFileSystem.Plan() }
    }
}
