/// Which hosts a server may run on, and what the programs that run it understand.
extension StockDefinitions {
    static let hosts = [
        hypervisor, capabilities,
        Namespace(
            name: "OS::Compute::AggregateDiskFilter", title: "Disk Allocation per Host",
            description: "How much more disk the hosts give away than they have.", resources: [.hosts()],
            properties: [
                .ratio("disk_allocation_ratio", "Disk Subscription Ratio", "1.5: half as much again.")
            ]),
        Namespace(
            name: "OS::Compute::AggregateIoOpsFilter", title: "IO Ops per Host",
            description: "Hosts that are busy get no more servers.", resources: [.hosts()],
            properties: [
                .number(
                    "max_io_ops_per_host", "Maximum IO Operations per Host",
                    "Servers that are built, moved or saved there at the same time.", usual: 8)
            ]),
        Namespace(
            name: "OS::Compute::AggregateNumInstancesFilter", title: "Instances per Host",
            description: "Hosts that are full get no more servers.", resources: [.hosts()],
            properties: [.number("max_instances_per_host", "Max Instances Per Host", "Servers on each host.", from: 0)]),
    ]

    private static let hypervisor = Namespace(
        name: "OS::Compute::Hypervisor", title: "Hypervisor Selection",
        description: "What a host has to run servers with.", resources: [.image()],
        properties: [
            .text(
                "hypervisor_type", "Hypervisor Type", "Of the host.",
                ["baremetal", "hyperv", "ironic", "kvm", "lxc", "powervm", "qemu", "uml", "vmware", "vz", "xen"]),
            .text("vm_mode", "VM Mode", "How the guest uses the processor.", ["exe", "hvm", "uml", "xen"]),
        ])

    private static let capabilities = Namespace(
        name: "OS::Compute::HostCapabilities", title: "Compute Host Capabilities",
        description: "The processors that a host has to have.",
        resources: [.flavor("capabilities:"), .hosts("aggregate_instance_extra_specs:")],
        properties: [
            .text("cpu_info:vendor", "Vendor", "As the host calls it, such as Intel or AMD."),
            .text("cpu_info:model", "Model", "As libvirt calls it, such as Skylake-Server or EPYC."),
            .text("cpu_info:arch", "Architecture", "Such as x86_64 or aarch64."),
            .number("cpu_info:topology:cores", "Cores", "Of each socket.", usual: 1),
            .number("cpu_info:topology:threads", "Threads", "Of each core.", usual: 1),
            .number("cpu_info:topology:sockets", "Sockets", "Of the host.", usual: 1),
            .texts("cpu_info:features", "Features", "Flags of the processor, such as aes or avx2."),
        ])

    private static let (yes, truth) = (["yes", "no"], ["true", "false"])

    static let drivers = [
        libvirt, libvirtImages, vmware,
        Namespace(
            name: "OS::Compute::VMwareFlavor", title: "VMware Driver Options for Flavors",
            description: "What vSphere makes a server with.", resources: [.flavor()],
            properties: [
                .text("vmware:hw_version", "VMware Hardware Version", "Such as vmx-13."),
                .text("vmware:storage_policy", "VMware Storage Policy", "The policy for its disks."),
            ]),
        Namespace(
            name: "OS::Compute::VMwareQuotaFlavor", title: "VMware Quota for Flavors",
            description: "How much of its processors a server gets from vSphere.", resources: [.flavor()],
            properties: [
                .number("quota:cpu_limit", "CPU Limit", "At most, in megahertz.", from: 0),
                .number("quota:cpu_reservation", "CPU Reservation", "In any case, in megahertz.", from: 0),
            ]),
        Namespace(
            name: "OS::Compute::XenAPI", title: "XenAPI Driver Options", description: "What XenServer does with disks.",
            resources: [.image()],
            properties: [.flag("auto_disk_config", "Disk Configuration", "The first partition grows with the disk.")]),
    ]

    private static let libvirt = Namespace(
        name: "OS::Compute::Libvirt", title: "libvirt Driver Options",
        description: "Serial ports, the menu at the start, and memory that the host can't read.",
        resources: [.image("hw_"), .flavor("hw:")],
        properties: [
            .number("serial_port_count", "Serial Port Count", "Serial ports of the server.", from: 0),
            .text("boot_menu", "Boot Menu", "The firmware lets one choose what to boot.", truth),
            .text("mem_encryption", "Memory Encryption", "The host can't read the memory of the server.", truth),
            .text(
                "mem_encryption_model", "Memory Encryption Model", "How it is encrypted.",
                ["amd-sev", "amd-sev-es", "amd-sev-snp"]),
            .text("virtio_packed_ring", "Virtio Packed Ring", "Faster queues, for guests that know them.", truth),
        ])

    private static let libvirtImages = Namespace(
        name: "OS::Compute::LibvirtImage", title: "libvirt Driver Options for Images",
        description: "The devices that a server gets which is made of the image.", resources: [.image()],
        properties: [
            .text("hw_disk_bus", "Disk Bus", "What disks are connected to.", buses),
            .text("hw_cdrom_bus", "CD-ROM Bus", "What CD-ROM drives are connected to.", buses),
            .text("hw_scsi_model", "SCSI Model", "The SCSI controller.", usual: "virtio-scsi"),
            .text(
                "hw_vif_model", "Virtual Network Interface", "The network card.",
                [
                    "e1000", "e1000e", "igb", "ne2k_pci", "netfront", "pcnet", "rtl8139", "spapr-vlan", "virtio",
                    "vmxnet3",
                ]),
            .text("hw_vif_multiqueue_enabled", "Multiqueue Enabled", "A queue of packets for each processor.", truth),
            .text(
                "hw_video_model", "Video Model", "The graphics card.",
                ["bochs", "cirrus", "gop", "none", "qxl", "vga", "virtio", "vmvga", "xen"]),
            .number("hw_video_ram", "Max Video Ram", "Its memory, in mebibytes.", from: 0),
            .text(
                "hw_rng_model", "Random Number Generator Device", "Where the guest gets randomness.", usual: "virtio"),
            .text("hw_machine_type", "Machine Type", "Such as q35 or virt."),
            .text("hw_firmware_type", "Firmware Type", "What the server boots with.", ["bios", "uefi"]),
            .flag(
                "hw_firmware_stateless", "Stateless Firmware", "The firmware keeps nothing from one start to another."),
            .text("hw_pmu", "Performance Monitoring Unit", "The guest can count what its processors do.", truth),
            .text("hw_pointer_model", "Pointer Model", "A tablet shows the pointer where it is.", ["usbtablet"]),
            .text("hw_qemu_guest_agent", "QEMU Guest Agent", "Whether there is one in the image.", yes),
            .text("img_hide_hypervisor_id", "Hide Hypervisor", "The guest is not told that it is one.", yes),
            .text("os_command_line", "Kernel Command Line", "For a kernel that boots without a boot loader."),
            .text(
                "os_secure_boot", "Secure Boot", "Whether only signed systems boot.",
                ["disabled", "optional", "required"]),
            .text("os_type", "OS Type", "Hosts prepare disks and clocks for it.", ["linux", "windows"]),
        ])

    private static let buses = ["fdc", "ide", "lxc", "sata", "scsi", "uml", "usb", "virtio", "xen"]

    private static let vmware = Namespace(
        name: "OS::Compute::VMware", title: "VMware Driver Options",
        description: "What vSphere makes of a server whose disk is the image.", resources: [.image()],
        properties: [
            .flag("img_linked_clone", "Linked Clone", "The disk has only what differs from the image."),
            .text(
                "vmware_adaptertype", "Disk Adapter Type", "The controller of the disk.",
                ["lsiLogic", "lsiLogicsas", "paraVirtual", "busLogic", "ide"], usual: "lsiLogic"),
            .text(
                "vmware_disktype", "Disk Provisioning Type", "How the disk is kept in the image.",
                ["streamOptimized", "sparse", "preallocated"], usual: "preallocated"),
            .text("vmware_ostype", "OS Type", "As vSphere calls it, such as debian10_64Guest.", usual: "otherGuest"),
            .text(
                "hw_vif_model", "Virtual Network Interface", "The network card.",
                [
                    "e1000", "e1000e", "VirtualE1000", "VirtualE1000e", "VirtualPCNet32", "VirtualVmxnet",
                    "VirtualVmxnet3",
                ], usual: "e1000"),
            .text("hw_vif_multiqueue_enabled", "Multiqueue Enabled", "A queue of packets for each processor.", truth),
        ])
}
