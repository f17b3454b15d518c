/// The guests of one compute host.
///
/// Every call blocks, may come from any thread, and is safe to repeat after a crash: it brings the guest to a state
/// and does nothing if it is there. Changes to one guest run one after the other. Failures are `HypervisorError`.
/// Guests and their disk processes outlive the driver.
///
/// The caller owns the volumes, attachments and ports, and the driver only connects them to guests.
///
/// | operation | calls |
/// |---|---|
/// | create, start, resume after suspend | `start` |
/// | stop | `stop` |
/// | hard reboot, rebuild, resize, rescue | `stop`, then `start` with the new specification |
/// | soft reboot | the same, with a grace period |
/// | delete, shelve, a stale guest after evacuation | `remove` |
/// | cold migration | `stop` and `remove` here, `start` there |
/// | evacuation | `start` there, which fences the old host's access to the disks |
/// | live migration | `prepareIncoming` there, `migrate` here; then `finishIncoming` there and `remove` here |
/// | failed live migration | `remove` there, if `status` here is still `running` or `paused` |
package protocol HypervisorDriver: AnyObject, Sendable {
    // MARK: The host

    func resources() throws -> HostResources
    var load: HostLoad { get }

    /// Whether the host is shutting its guests down, to start them again later. No guest can start meanwhile.
    var isHostStopping: Bool { get }

    /// Every guest of which something is on this host, by id.
    func guests() throws -> [String: GuestStatus]

    /// `nil` if nothing of the guest is on this host.
    func status(of guest: String) throws -> GuestStatus?

    /// Sets the one receiver of events. It is called on the driver's thread, and must not block or call the driver.
    func observe(_ receiver: @escaping @Sendable (HypervisorEvent) -> Void)

    /// Stops the driver's threads and listeners. Guests keep running.
    func close()

    // MARK: Power

    /// Boots the guest as specified, or restores it if it is suspended. Does nothing if it is running or paused.
    ///
    /// It takes over the guest's volumes from any other host. A failure leaves the guest as it was, or `shutOff`.
    func start(_ guest: GuestSpecification) throws

    /// Presses the power button, waits up to `grace`, then cuts the power. Discards the memory of a suspended guest.
    ///
    /// When it returns, all writes are durable and the volumes are closed. Also succeeds if there is no such guest.
    func stop(_ guest: String, grace: Duration) throws

    func pause(_ guest: String) throws
    func unpause(_ guest: String) throws

    /// Saves the guest's memory on this host and ends its process. `start` restores it.
    func suspend(_ guest: String) throws

    /// Cuts the power, closes the volumes, unplugs the ports and deletes the guest's files on this host.
    func remove(_ guest: String) throws

    // MARK: Devices

    /// These change a running or paused guest. For one that is off they do nothing, because `start` gets the whole
    /// specification; for a suspended one they throw `wrongState`. Detaching waits until the guest lets go.
    /// A CD is ejected at once, and its drive stays until the guest next starts.
    func attach(_ disk: GuestDisk, to guest: String) throws
    func detach(volume: String, from guest: String) throws
    func attach(_ interface: GuestInterface, to guest: String) throws
    func detach(port: String, from guest: String) throws

    /// Cuts a guest off from its networks, or connects it again. That lasts until its ports are next plugged.
    func setLinks(of guest: String, isUp: Bool) throws

    /// Makes a running or paused guest see that a volume has grown. Any other guest sees that when it starts.
    func extend(volume: String, of guest: String, toBytes bytes: Int) throws

    /// Runs `body`, which takes volume snapshots, while the guest's writes are durable and it makes no new ones.
    ///
    /// File systems are frozen if the guest runs QEMU's agent; otherwise it is paused, or with `requiringFreeze` the
    /// call is `refused`. A guest with several disks is always paused. If it is not running, `body` just runs.
    func whileQuiesced(_ guest: String, requiringFreeze: Bool, _ body: () throws -> Void) throws

    // MARK: Looking inside

    /// Sets a password through QEMU's guest agent. Throws `unsupported` if the guest has none.
    func setPassword(_ password: String, of user: String, in guest: String) throws

    /// The end of what the guest wrote to its serial port, at most 1 MiB. Empty if it has never run here.
    func consoleLog(of guest: String) throws -> String

    /// Throws `wrongState` unless the guest is running or paused.
    func statistics(of guest: String) throws -> GuestStatistics

    // MARK: Live migration

    /// On the destination: plugs the ports and opens the volumes, without taking them from the source.
    ///
    /// The disks name the destination's own attachments (block storage allows a second one for the same server).
    func prepareIncoming(_ guest: GuestSpecification) throws

    /// On the source: moves the running or paused guest to the host with this `HostResources.address`.
    ///
    /// Returns when the guest runs there; here it is then `migrated`. After a failure it goes on running here. If the
    /// caller was restarted meanwhile, the `status` on the two hosts says what happened.
    func migrate(_ guest: String, to address: String) throws

    /// On the source: makes a `migrate` that is in progress fail.
    func abortMigration(of guest: String) throws

    /// On the source: pauses the guest, so that a `migrate` that is in progress ends soon.
    func forceMigration(of guest: String) throws

    /// On the destination: takes over the volumes that the guest has not used yet. Throws `wrongState` if the guest
    /// has not arrived. Call it before the source's attachments are deleted.
    func finishIncoming(_ guest: String) throws
}

/// Why a call of a `HypervisorDriver` failed. The texts hold no secrets, but those of `unavailable` and `failed`
/// can name hosts and their files.
package enum HypervisorError: Error, Equatable, CustomStringConvertible {
    case noSuchGuest
    case wrongState(PowerState)
    /// The specification was refused.
    case invalid(String)
    /// This host or guest cannot do it.
    case unsupported(String)
    /// The guest or its disk did not do what was asked.
    case refused(String)
    /// libvirt or the other host cannot be reached just now. Repeat the call later.
    case unavailable(String)
    case failed(String)

    package var description: String {
        switch self {
        case .noSuchGuest: "The guest is not on this host."
        case .wrongState(let state): "The guest is in the power state \(state.rawValue)."
        case .invalid(let text), .unsupported(let text), .refused(let text), .unavailable(let text), .failed(let text):
            text
        }
    }
}

/// A hint to look at the host again. Events can be lost or repeated.
package enum HypervisorEvent: Sendable, Equatable {
    case changed(guest: String)
    /// libvirt was restarted, and any guest may have changed.
    case reconnected
}
