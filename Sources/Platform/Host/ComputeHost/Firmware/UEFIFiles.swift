import Hypervisor

/// The files of Debian's `ovmf` package that a UEFI guest starts from, and its own copy of the variables.
///
/// They are the 4 MiB builds, which both Debian 12 and 13 have under these names, so a guest can move between the two.
struct UEFIFiles {
    let code: String
    let template: String
    /// A name in the guest's directory. Each template has its own, because only one has the Secure Boot keys.
    let variables: String

    static let storedVariables = ["variables", "secure-variables"]
    static let rescueVariables = "rescue-variables"
    private static let directory = "/usr/share/OVMF"

    /// `nil` for a guest with a BIOS.
    init?(_ options: GuestOptions) {
        guard options.firmware != .bios else { return nil }
        let isSecure = options.firmware == .secureBoot
        code = "\(Self.directory)/OVMF_CODE_4M\(isSecure ? ".secboot" : "").fd"
        template = "\(Self.directory)/OVMF_VARS_4M\(isSecure ? ".ms" : "").fd"
        variables = options.isRescue ? Self.rescueVariables : Self.storedVariables[isSecure ? 1 : 0]
    }

    func requireInstalled() throws {
        guard !Files.hasContents(code) || !Files.hasContents(template) else { return }
        throw HypervisorError.unsupported("The server needs UEFI, and its host does not have the package ovmf.")
    }

    /// Gives the guest the template's variables, unless its own have been restored.
    func prepareVariables(in guest: GuestDirectory) throws {
        let (path, draft) = ("\(guest.path)/\(variables)", "\(guest.privatePath)/draft")
        guard !Files.exists(path) else { return }
        let bytes = try Files.read(template, from: 0, count: FirmwareState.maxFileBytes)
        try bytes.withUnsafeBytes { try Files.write($0, to: draft, at: 0) }
        try Files.publish(draft, as: path)
    }
}
