/// The machine that a server sees.
extension StockDefinitions {
    static let hardware = [topology, mode, pinning, memory, watchdog, tpm, traits, quota, randomness]

    private static let topology = Namespace(
        name: "OS::Compute::VirtCPUTopology", title: "Virtual CPU Topology",
        description: "How the processors of a server are divided into sockets, cores and threads.",
        resources: [.image("hw_"), .volume("hw_"), .flavor("hw:")],
        properties: [
            .number("cpu_sockets", "vCPU Sockets", "Sockets that the guest sees."),
            .number("cpu_cores", "vCPU Cores", "Cores of each socket."),
            .number("cpu_threads", "vCPU Threads", "Threads of each core."),
            .number("cpu_max_sockets", "Max vCPU Sockets", "The most sockets that a server may ask for."),
            .number("cpu_max_cores", "Max vCPU Cores", "The most cores of a socket."),
            .number("cpu_max_threads", "Max vCPU Threads", "The most threads of a core."),
        ])

    private static let mode = Namespace(
        name: "OS::Compute::CPUMode", title: "CPU Mode", description: "Which processor the guest sees.",
        resources: [.image("hw_"), .flavor("hw:")],
        properties: [
            .text(
                "cpu_mode", "CPU Mode", "host-passthrough: that of the host, with all it can do.",
                ["none", "host-model", "host-passthrough", "custom"])
        ])

    private static let pinning = Namespace(
        name: "OS::Compute::CPUPinning", title: "CPU Pinning",
        description: "Whether processors of the host belong to one server alone.",
        resources: [.image("hw_"), .volume("hw_"), .flavor("hw:")],
        properties: [
            .text(
                "cpu_policy", "CPU Pinning policy", "dedicated: each virtual processor has one of the host for itself.",
                ["shared", "dedicated", "mixed"]),
            .text(
                "cpu_thread_policy", "CPU Thread Pinning Policy",
                "What is done with threads of the same core that are left over.", ["isolate", "prefer", "require"]),
        ])

    private static let memory = Namespace(
        name: "OS::Compute::GuestMemoryBacking", title: "Guest Memory Backing",
        description: "Which pages of the host the memory of a server is made of.",
        resources: [.flavor("hw:"), .image("hw_"), .volume("hw_")],
        properties: [.text("mem_page_size", "Size of memory page", "small, large, any, or a size such as 2MB.")])

    private static let watchdog = Namespace(
        name: "OS::Compute::Watchdog", title: "Watchdog Behavior",
        description: "What is done with a server that does not answer its watchdog any more.",
        resources: [.image("hw_"), .volume("hw_"), .flavor("hw:")],
        properties: [
            .text(
                "watchdog_action", "Watchdog Action", "disabled: there is no watchdog.",
                ["disabled", "none", "pause", "poweroff", "reset"])
        ])

    private static let tpm = Namespace(
        name: "OS::Compute::TPM", title: "Trusted Platform Module",
        description: "A TPM of its own for each server.", resources: [.flavor("hw:"), .image("hw_")],
        properties: [
            .text("tpm_version", "TPM Version", "Of the specification.", ["1.2", "2.0"]),
            .text("tpm_model", "TPM Model", "How the guest talks to it.", ["tpm-crb", "tpm-tis"], usual: "tpm-tis"),
        ])

    private static let traits = Namespace(
        name: "OS::Compute::VTPM", title: "Hosts with TPM",
        description: "Only hosts are chosen that can emulate a TPM.",
        resources: [.flavor("traits:"), .image("traits:")],
        properties: ["1_2", "2_0"].map { version in
            .text(
                "COMPUTE_SECURITY_TPM_\(version)", "TPM \(version.replacing("_", with: "."))",
                "The host has to know this version.", ["required"], usual: "required")
        })

    private static let quota = Namespace(
        name: "OS::Compute::Quota", title: "Flavor Quota",
        description: "How much a server may use of processors, disks and networks.", resources: [.flavor()],
        groups: [
            Group(
                name: "CPU Limits", description: "Of processors.",
                properties: [
                    .number("quota:cpu_shares", "CPU Shares", "Its part of the processors, compared with others."),
                    .number(
                        "quota:cpu_period", "CPU Period", "Microseconds in which cpu_quota may be used up.", from: 1000,
                        to: 1_000_000),
                    .number("quota:cpu_quota", "CPU Quota", "Microseconds of processor time in each period.", from: -1),
                ]),
            Group(
                name: "Disk QoS", description: "Of each disk.",
                properties: [("read", "reads"), ("write", "writes"), ("total", "both")].flatMap { way, words in
                    [
                        .number("quota:disk_\(way)_bytes_sec", "Disk: \(way) bytes", "Bytes per second, of \(words)."),
                        .number("quota:disk_\(way)_iops_sec", "Disk: \(way) IOPS", "Number per second, of \(words)."),
                    ]
                }),
            Group(
                name: "Virtual Interface QoS", description: "Of each network card.",
                properties: ["inbound", "outbound"].flatMap { way in
                    [
                        .number("quota:vif_\(way)_average", "Average \(way)", "Kilobytes per second, over time."),
                        .number("quota:vif_\(way)_peak", "Peak \(way)", "Kilobytes per second, for a short time."),
                        .number("quota:vif_\(way)_burst", "Burst \(way)", "Kilobytes that may go at peak speed."),
                    ]
                }),
        ])

    private static let randomness = Namespace(
        name: "OS::Compute::RandomNumberGenerator", title: "Random Number Generator",
        description: "Randomness of the host for the guest.", resources: [.flavor()],
        properties: [
            .flag("hw_rng:allowed", "Random Number Generator Allowed", "Whether the server gets the device."),
            .number("hw_rng:rate_bytes", "Entropy Bytes", "Bytes that it may have in each period."),
            .number("hw_rng:rate_period", "Entropy Period", "In milliseconds."),
        ])
}
