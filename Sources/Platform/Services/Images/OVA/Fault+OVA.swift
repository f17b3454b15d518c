import PlatformKit

extension Fault {
    /// Such a file is stored all the same, but no disk can be made of it.
    static let unusableOVA = FaultCode("image.unusableOVA")

    static func invalidOVA(_ reason: String) -> Fault { damagedOVA(reason).with(unusableOVA) }

    /// Its upload is refused, so that nobody takes it for a good copy.
    static func damagedOVA(_ reason: String) -> Fault { Fault(415, "The OVA cannot be used: \(reason).") }
}
