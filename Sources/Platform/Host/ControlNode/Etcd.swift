import Daemon

/// This node's member of etcd, in which Patroni keeps which PostgreSQL is the primary.
struct Etcd: Sendable {
    private let directory: ControlDirectory
    /// The IP address to listen on.
    private let listen: String
    private(set) var process: EngineProcess
    /// The names of the voting members, as last seen.
    private(set) var voters: [String]
    /// The control nodes that etcd's members were last found to match.
    private var settledFor: [ControlMember]?
    private var isRecovering = false

    init(_ directory: ControlDirectory, listen: String) throws {
        self.directory = directory
        self.listen = listen
        process = EngineProcess("etcd", marker: "--data-dir=\(directory.enginePath)/etcd/data", in: directory)
        voters = try (directory.read("etcd-voters") ?? "").split(separator: "\n").map(String.init)
    }

    var hasData: Bool { directory.exists("etcd/data/member/wal") }

    func isVoter(_ own: ControlMember) -> Bool { voters.contains(own.engineName) && hasData }

    /// Keeps the member running, and takes one step towards the plan.
    mutating func run(as own: ControlMember, _ plan: ControlPlan) throws {
        if isVoter(own), EtcdMembership.hasLostMajority(voters: voters, members: plan.members) {
            return try recover(as: own)
        }
        let wasRunning = process.isRunning
        if hasData || plan.isFounder {
            try start(own, cluster: "\(own.engineName)=\(own.etcdPeerURL)", state: plan.isFounder ? "new" : "existing")
        } else if plan.members.count < ControlPlan.fullSize || !plan.isEstablished {
            return
        }
        guard !wasRunning || settledFor != plan.members else { return }
        settledFor = nil
        // A learner serves no list, and a member that has just started has an old one.
        let others = plan.members.filter { $0 != own }
        let asked = isVoter(own) && wasRunning || plan.isFounder || others.isEmpty ? [own] : others
        guard let (list, endpoint) = try listMembers(asking: asked) else { return }
        let membership = EtcdMembership(entries: list, members: plan.members)
        try remember(membership.voters)
        switch membership.next(for: own, hasData: hasData, isRunning: wasRunning) {
        case .remove(let id): try control(endpoint, "member", "remove", id)
        case .add: try control(endpoint, "member", "add", own.engineName, "--learner", "--peer-urls=\(own.etcdPeerURL)")
        case .start: try start(own, cluster: membership.initialCluster, state: "existing")
        case .promote(let id): try control(endpoint, "member", "promote", id)
        // The others cannot reach a member that has moved, so it has no majority of its own.
        case .update(let id):
            try control(
                try listMembers(asking: others)?.1 ?? endpoint, "member", "update", id, "--peer-urls=\(own.etcdPeerURL)"
            )
        case .discardData: try discardData()
        case .wait: break
        case .done: settledFor = plan.members
        }
    }

    mutating func stop(isWorthWaiting: () -> Bool = { true }) {
        process.stop(within: .seconds(5), isWorthWaiting: isWorthWaiting)
        settledFor = nil
    }

    /// Goes on alone with this member's data, after the operator has removed the others for good.
    private mutating func recover(as own: ControlMember) throws {
        if !isRecovering { stop() }
        isRecovering = true
        try start(own, cluster: "\(own.engineName)=\(own.etcdPeerURL)", state: "new", ["--force-new-cluster"])
        guard try listMembers(asking: [own])?.0.count == 1 else { return }
        // Otherwise Patroni would wait for the lost primary, or for its synchronous standby.
        let identity = "\(directory.path)/identity.pem"
        let tls = ["--ca-file=\(directory.authorityFile)", "--cert-file=\(identity)", "--key-file=\(identity)"]
        let clearing = ["--endpoints=\(own.etcdURL)", "--no-sync", "set", "\(Patroni.keyPrefix)/sync", "{}"]
        try ChildProcess.run(["env", "ETCDCTL_API=2", "etcdctl"] + tls + clearing, named: "etcdctl", seconds: 15)
        try remember([own.engineName])
        isRecovering = false
    }

    mutating func discardData() throws {
        stop()
        try remember([])
        try ChildProcess.run(["rm", "-rf", "\(directory.path)/etcd/data"], seconds: 60)
    }

    private mutating func remember(_ names: [String]) throws {
        try directory.write("etcd-voters", names.joined(separator: "\n"))
        voters = names
    }

    /// From the first of these that responds; `nil` if none does.
    private func listMembers(asking members: [ControlMember]) throws -> ([EtcdMembership.Entry], ControlMember)? {
        for member in members {
            let entries = EtcdMembership.parse((try? control(member, "member", "list")) ?? "")
            if !entries.isEmpty { return (entries, member) }
        }
        return nil
    }

    @discardableResult
    private func control(_ member: ControlMember, _ words: String...) throws -> String {
        let identity = "\(directory.path)/identity.pem"
        let options = [
            "--endpoints=\(member.etcdURL)", "--cacert=\(directory.authorityFile)", "--cert=\(identity)",
            "--key=\(identity)", "--dial-timeout=2s", "--command-timeout=3s",
        ]
        return try ChildProcess.run(["etcdctl"] + options + words, seconds: 15)
    }

    /// etcd ignores `cluster` and `state` once it has data.
    private mutating func start(_ own: ControlMember, cluster: String, state: String, _ more: [String] = []) throws {
        let files = directory.enginePath
        let tls = ["--", "--peer-"].flatMap {
            [
                "\($0)cert-file=\(files)/identity.pem", "\($0)key-file=\(files)/identity.pem",
                "\($0)trusted-ca-file=\(files)/ca.pem", "\($0)client-cert-auth",
            ]
        }
        let command = [
            "etcd", "--data-dir=\(files)/etcd/data", "--name=\(own.engineName)",
            "--listen-client-urls=https://\(authority(listen, own.etcdPort))", "--advertise-client-urls=\(own.etcdURL)",
            "--listen-peer-urls=https://\(authority(listen, own.etcdPeerPort))",
            "--initial-advertise-peer-urls=\(own.etcdPeerURL)", "--initial-cluster=\(cluster)",
            "--initial-cluster-state=\(state)", "--pre-vote", "--enable-v2", "--heartbeat-interval=150",
            "--election-timeout=1500",
            "--snapshot-count=5000", "--max-wals=2", "--max-snapshots=2", "--auto-compaction-mode=revision",
            "--auto-compaction-retention=1000", "--logger=zap", "--log-level=warn",
        ]
        let full = directory.unprivileged(command + tls + more)
        try process.ensure(full)
    }
}
