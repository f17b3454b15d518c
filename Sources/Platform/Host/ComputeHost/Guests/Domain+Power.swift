import Libvirt

extension Domain {
    /// Ends the guest's process, unless it has ended.
    func cutPower() throws {
        guard try state().isActive else { return }
        do { try perform(.destroy) } catch { if try state().isActive { throw error } }
    }
}
