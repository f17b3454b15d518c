/// What other tools for virtual machines say of them, in the words of the Common Information Model.
///
/// Source of names and values: DMTF, CIM Schema 2.42 (classes `CIM_*SettingData`).
extension StockDefinitions {
    static let commonInformationModel = [processors, resources, storage, systems]

    private static func plain(_ names: [(String, String, String)]) -> [Property] { names.map { .text($0, $1, $2) } }

    private static let processors = Namespace(
        name: "CIM::ProcessorAllocationSettingData", title: "CIM Processor Allocation Setting",
        description: "Processors of a virtual machine.",
        resources: [
            .volume("CIM_PASD_"), .image("CIM_PASD_"), .hosts("CIM_PASD_"), .flavor("CIM_PASD_"),
            .server("scheduler_hints"),
        ],
        properties: [
            .text("InstructionSet", "Instruction Set", "With its architecture, such as x86:64 or ARM:A64."),
            .text(
                "ProcessorArchitecture", "Processor Architecture", "The family.",
                [
                    "x86", "IA-64", "AS/400", "Power", "S/390", "PA-RISC", "ARM", "MIPS", "Alpha", "SPARC", "68k",
                ]),
            .texts("InstructionSetExtensionName", "Instruction Set Extension", "Such as x86:AVX2 or ARM:NEON."),
        ])

    private static let resources = Namespace(
        name: "CIM::ResourceAllocationSettingData", title: "CIM Resource Allocation Setting Data",
        description: "Any resource of a virtual machine.",
        resources: [.volume("CIM_RASD_"), .hosts("CIM_RASD_"), .flavor("CIM_RASD_")],
        properties: [
            .flag("AutomaticAllocation", "Automatic Allocation", "The machine gets it when it starts."),
            .flag("AutomaticDeallocation", "Automatic Deallocation", "The machine gives it back when it ends."),
            .text(
                "ConsumerVisibility", "Consumer Visibility", "How the machine sees it.",
                ["Unknown", "Passed-Through", "Virtualized", "Not represented", "DMTF reserved", "Vendor Reserved"]),
            .text(
                "MappingBehavior", "Mapping Behavior", "Whether it stays at the same resource of the host.",
                [
                    "Unknown", "Not Supported", "Dedicated", "Soft Affinity", "Hard Affinity", "DMTF Reserved",
                    "Vendor Reserved",
                ]),
            .text("ResourceType", "Resource Type", "Such as Processor, Memory, Disk Drive or Ethernet Adapter."),
        ]
            + plain([
                ("Address", "Address", "Where the machine finds it."),
                ("AddressOnParent", "Address On Parent", "Where it is on what it is connected to."),
                ("AllocationUnits", "Allocation Units", "What limits and reservations are counted in."),
                ("Connection", "Connection", "What it is connected to, such as a network."),
                ("HostResource", "Host Resource", "What of the host it is made of."),
                ("Limit", "Limit", "The most that the machine gets."),
                ("OtherResourceType", "Other Resource Type", "Where ResourceType is Other."),
                ("Parent", "Parent", "The device that it is connected to."),
                ("PoolID", "Pool ID", "Where it is taken from."),
                ("Reservation", "Reservation", "What the machine gets in any case."),
                ("ResourceSubType", "Resource Sub Type", "As whoever makes it calls it."),
                ("VirtualQuantity", "Virtual Quantity", "How much the machine sees."),
                ("VirtualQuantityUnits", "Virtual Quantity Units", "What that is counted in."),
                ("Weight", "Weight", "Its part, compared with other machines."),
            ]))

    private static let storage = Namespace(
        name: "CIM::StorageAllocationSettingData", title: "CIM Storage Allocation Setting Data",
        description: "Disks of a virtual machine.",
        resources: [.volume("CIM_SASD_"), .hosts("CIM_SASD_"), .flavor("CIM_SASD_")],
        properties: [
            .text(
                "Access", "Access", "What may be done with it.",
                ["Unknown", "Readable", "Writeable", "Read/Write Supported", "DMTF Reserved"]),
            .text(
                "HostExtentNameFormat", "Host Extent Name Format", "Of HostExtentName.",
                ["Unknown", "Other", "SNVM", "NAA", "EUI64", "T10VID", "OS Device Name", "DMTF Reserved"]),
            .text(
                "HostExtentNameNamespace", "Host Extent Name Namespace", "Where HostExtentName is unique.",
                [
                    "Unknown", "Other", "VPD83Type3", "VPD83Type2", "VPD83Type1", "VPD80", "NodeWWN", "SNVM",
                    "OS Device Namespace", "DMTF Reserved",
                ]),
        ]
            + plain([
                ("HostExtentName", "Host Extent Name", "What the host has it on."),
                ("HostExtentStartingAddress", "Host Extent Starting Address", "Where it begins there."),
                ("HostResourceBlockSize", "Host Resource Block Size", "Bytes of a block there."),
                ("Limit", "Limit", "The most that the machine gets."),
                ("OtherHostExtentNameFormat", "Other Host Extent Name Format", "Where the format is Other."),
                ("OtherHostExtentNameNamespace", "Other Host Extent Name Namespace", "Where the namespace is Other."),
                ("Reservation", "Reservation", "What the machine gets in any case."),
                ("VirtualQuantity", "Virtual Quantity", "How much the machine sees."),
                ("VirtualQuantityUnits", "Virtual Quantity Units", "What that is counted in."),
                ("VirtualResourceBlockSize", "Virtual Resource Block Size", "Bytes of a block that the machine sees."),
            ]))

    private static let systems = Namespace(
        name: "CIM::VirtualSystemSettingData", title: "CIM Virtual System Setting Data",
        description: "A virtual machine as a whole.", resources: [.hosts("CIM_VSSD_"), .flavor("CIM_VSSD_")],
        properties: [
            .text(
                "AutomaticRecoveryAction", "Automatic Recovery Action", "When it has crashed.",
                ["None", "Restart", "Revert to snapshot", "DMTF Reserved"]),
            .text(
                "AutomaticShutdownAction", "Automatic Shutdown Action", "When the host ends.",
                ["Turn Off", "Save state", "Shutdown", "DMTF Reserved"]),
            .text(
                "AutomaticStartupAction", "Automatic Startup Action", "When the host begins.",
                ["None", "Restart if previously active", "Always startup", "DMTF Reserved"]),
        ]
            + plain([
                ("AutomaticStartupActionDelay", "Automatic Startup Action Delay", "How long it waits before that."),
                ("AutomaticStartupActionSequenceNumber", "Automatic Startup Action Sequence Number", "Low ones first."),
                ("ConfigurationDataRoot", "Configuration Data Root", "The folder with what describes it."),
                ("ConfigurationFile", "Configuration File", "What describes it."),
                ("ConfigurationID", "Configuration ID", "Which description it is."),
                ("CreationTime", "Creation Time", "When it was made."),
                ("LogDataRoot", "Log Data Root", "The folder with its logs."),
                ("Notes", "Notes", "For people."),
                ("RecoveryFile", "Recovery File", "What it is recovered with."),
                ("SnapshotDataRoot", "Snapshot Data Root", "The folder with its snapshots."),
                ("SuspendDataRoot", "Suspend Data Root", "The folder that it is put to sleep in."),
                ("SwapFileDataRoot", "Swap File Data Root", "The folder with what does not fit into memory."),
                ("VirtualSystemIdentifier", "Virtual System Identifier", "What it is called."),
                ("VirtualSystemType", "Virtual System Type", "What kind of machine it is."),
            ]))
}
