import Hypervisor
import Libvirt
import Logging

/// Gives guests a processor that they find on every host of their zone, so that they can migrate.
extension LibvirtDriver {
    /// `nil` unless guests run on the host's own processor.
    func ownProcessor() throws -> String? {
        guard configuration.virtType == .kvm else { return nil }
        return try connection().hostProcessor(emulator: DomainXML.emulator, virtType: "kvm")
    }

    /// The contents of a `<cpu>` element; `nil` for the host's own model.
    func commonProcessor(for guest: GuestSpecification) -> String? {
        do {
            guard guest.peerProcessors.count > 1, let own = try ownProcessor() else { return nil }
            let others = Self.compatible(guest.peerProcessors, with: own)
            guard !others.isEmpty else { return nil }
            return try connection().commonProcessor(of: [own] + others, emulator: DomainXML.emulator, virtType: "kvm")
                .processorContents
        } catch {
            logger.warning(
                "The hosts' processors have no common model; the guest may be unable to migrate",
                metadata: ["server": "\(guest.id)", "reason": "\(error)"])
            return nil
        }
    }

    /// The other processors of the same vendor. No guest migrates live between vendors.
    static func compatible(_ processors: [String], with own: String) -> [String] {
        func vendor(_ text: String) -> Substring? {
            text.firstRange(of: "<vendor>").map { text[$0.upperBound...].prefix { $0 != "<" } }
        }
        return processors.filter { $0 != own && vendor($0) == vendor(own) }
    }
}

extension String {
    /// What is between the tags of a `<cpu>` element.
    fileprivate var processorContents: String? {
        guard let start = firstIndex(of: ">"), let end = firstRange(of: "</cpu>"), start < end.lowerBound else {
            return nil
        }
        return String(self[index(after: start)..<end.lowerBound])
    }
}
