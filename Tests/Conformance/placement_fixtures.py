"""The providers that Placement's gabbits expect, by the name of the fixture that a file asks for."""

import os
import uuid

SHARES = "MISC_SHARES_VIA_AGGREGATE"


def new_id(variable=None):
    """A new UUID, which the tests find in an environment variable."""
    value = str(uuid.uuid4())
    if variable:
        os.environ[variable] = value
    return value


class Providers:
    """Creates providers and allocations through the API."""

    def __init__(self, send):
        self.send = send

    def add(self, name, parent=None, traits="", aggregates=(), variable=None, **inventories):
        """Returns the provider's id. An inventory is a total or its fields, and each advances the generation."""
        provider = new_id(variable or f"{name.upper()}_UUID")
        path = f"/resource_providers/{provider}"
        self.send("POST", "/resource_providers", {"uuid": provider, "name": name, "parent_provider_uuid": parent})
        if aggregates:
            # This microversion leaves the generation as it is.
            self.send("PUT", f"{path}/aggregates", list(aggregates), "1.1")
        for kind, given in inventories.items():
            if kind.startswith("CUSTOM_"):
                self.send("PUT", f"/resource_classes/{kind}")
            fields = given if isinstance(given, dict) else {"total": given}
            self.send("POST", f"{path}/inventories", {"resource_class": kind, "max_unit": fields["total"], **fields})
        for trait in traits.split():
            if trait.startswith("CUSTOM_"):
                self.send("PUT", f"/traits/{trait}")
        if traits:
            body = {"traits": traits.split(), "resource_provider_generation": len(inventories)}
            self.send("PUT", f"{path}/traits", body)
        return provider

    def allocate(self, provider, variable=None, user="USER_ID", **amounts):
        body = {"allocations": {provider: {"resources": amounts}}}
        body |= {"project_id": os.environ["PROJECT_ID"], "user_id": os.environ[user]}
        self.send("PUT", f"/allocations/{new_id(variable)}", body, "1.12")


def nothing(_):
    pass


def allocations(providers):
    disk = {"total": 2048, "step_size": 10, "min_unit": 10, "max_unit": 1000}
    host = providers.add(os.environ["RP_NAME"], variable="RP_UUID", DISK_GB=disk, VCPU=10)
    providers.allocate(host, "CONSUMER_0", DISK_GB=1000)
    providers.allocate(host, "CONSUMER_ID", VCPU=6)
    providers.allocate(host, "ALT_CONSUMER_ID", "ALT_USER_ID", DISK_GB=20, VCPU=1)


def shared_storage(providers):
    aggregates, disk = [new_id("AGG_UUID")], {"total": 2000, "reserved": 100}
    host = {"VCPU": {"total": 24, "allocation_ratio": 16.0}, "MEMORY_MB": {"total": 131072, "allocation_ratio": 1.5}}
    first = providers.add("cn1", None, "HW_CPU_X86_SSE HW_CPU_X86_SSE2", aggregates, **host)
    second = providers.add("cn2", None, "", aggregates, **host, DISK_GB=disk)
    for name in ("ss", "ss2"):
        providers.add(name, None, SHARES, aggregates, DISK_GB=disk)
    for suffix, parent in (("1_1", first), ("1_2", first), ("2_1", second), ("2_2", second)):
        providers.add(f"pf{suffix}", providers.add(f"numa{suffix}", parent), SRIOV_NET_VF=8)


def local_storage(providers):
    for letter, name in zip("ABC", ("cn1", "cn2", "cn3"), strict=True):
        new_id(f"AGG{letter}_UUID")
        providers.add(name, VCPU=24, MEMORY_MB=131072, DISK_GB=2000)


def numa_aggregates(providers):
    a, b, c = (new_id(f"AGG{letter}_UUID") for letter in "ABC")
    first, second = providers.add("cn1", aggregates=[a]), providers.add("cn2", aggregates=[a, b])
    for name, aggregate in (("ss1", a), ("ss2", c)):
        providers.add(name, None, SHARES, [aggregate], DISK_GB={"total": 2000, "reserved": 100})
    for suffix, parent, aggregates in (
        ("1_1", first, [c]),
        ("1_2", first, []),
        ("2_1", second, []),
        ("2_2", second, []),
    ):
        providers.add(f"numa{suffix}", parent, "", aggregates, VCPU={"total": 24, "allocation_ratio": 16.0})


def numa_networks(providers, parents=(None, None)):
    aggregates = [new_id("AGGA_UUID")]
    providers.add("ss1", None, SHARES, aggregates, DISK_GB=2000)

    host = providers.add("cn1", parents[0], "COMPUTE_VOLUME_MULTI_ATTACH", aggregates)
    memory = {"total": 2048, "min_unit": 512, "step_size": 256}
    cell = providers.add("numa0", host, "HW_NUMA_ROOT", VCPU=4, MEMORY_MB=memory)
    providers.allocate(cell, VCPU=2)
    providers.add("fpga0", cell, FPGA=1)
    providers.add("pgpu0", cell, VGPU=8)
    memory = {"total": 2048, "min_unit": 256, "max_unit": 1024}
    cell = providers.add("numa1", host, "HW_NUMA_ROOT CUSTOM_FOO", VCPU=4, MEMORY_MB=memory)
    for name in ("fpga1_0", "fpga1_1"):
        providers.add(name, cell, FPGA=1)
    agent = providers.add("sriov_agent", host, "CUSTOM_VNIC_TYPE_DIRECT")
    for number in (1, 2):
        providers.add(f"esn{number}", agent, f"CUSTOM_PHYSNET{number}", NET_BW_EGR_KILOBIT_PER_SEC=10000 * number)
    agent = providers.add("ovs_agent", host, "CUSTOM_VNIC_TYPE_NORMAL")
    providers.add("br_int", agent, "CUSTOM_PHYSNET0", NET_BW_EGR_KILOBIT_PER_SEC=1000)

    memory = {"total": 2048, "min_unit": 1024, "step_size": 128}
    host = providers.add("cn2", parents[1], "CUSTOM_FOO", aggregates, VCPU=8, MEMORY_MB=memory, DISK_GB=1000)
    providers.allocate(host, VCPU=3)
    for card, ports, functions in ((1, 2, 4), (2, 4, 2), (3, 1, 8)):
        parent = providers.add(f"nic{card}", host, "CUSTOM_HW_NIC_ROOT")
        for port in range(ports):
            providers.add(f"pf{card}_{port + 1}", parent, f"CUSTOM_PHYSNET{port % 2 + 1}", CUSTOM_VF=functions)


def deep_numa_networks(providers):
    root = providers.add("gp1")
    numa_networks(providers, [providers.add(name, root) for name in ("p1", "p2")])


def granular(providers):
    a, b, c = (new_id(f"AGG{letter}") for letter in "ABC")
    host, network = {"VCPU": 8, "MEMORY_MB": 4096}, {"SRIOV_NET_VF": 8, "CUSTOM_NET_MBPS": 4000}
    vectors = "HW_CPU_X86_AVX HW_CPU_X86_AVX2"

    def add(name, traits, aggregates, **inventories):
        providers.add(name, None, traits, aggregates, name.upper(), **inventories)

    add("cn_left", f"{vectors} HW_GPU_API_DXVA HW_NIC_DCB_PFC CUSTOM_FOO", [a], **host, **network, DISK_GB=500, VGPU=8)
    add("cn_middle", f"{vectors} HW_CPU_X86_SSE HW_NIC_ACCEL_TLS", [a, b], **host, **network)
    cards = {"total": 8, "max_unit": 2}
    add("cn_right", "HW_CPU_X86_MMX HW_GPU_API_DXVA CUSTOM_DISK_SSD", [b, c], **host, DISK_GB=500, VGPU=cards)
    add("shr_disk_1", f"{SHARES} CUSTOM_DISK_SSD", [a], DISK_GB=1000)
    add("shr_disk_2", SHARES, [a, b], DISK_GB=1000)
    add("shr_net", SHARES, [c], SRIOV_NET_VF=16, CUSTOM_NET_MBPS=40000)


def network_segments(providers):
    """Four hosts, each with bridges and physical ports on the listed segments."""
    normal = "CUSTOM_VNIC_TYPE_NORMAL"
    direct = "CUSTOM_VNIC_TYPE_DIRECT CUSTOM_VNIC_TYPE_DIRECT_PHYSICAL CUSTOM_VNIC_TYPE_MACVTAP"

    def add(name, parent, traits, **inventories):
        return providers.add(name, parent, traits, variable=name, **inventories)

    def bandwidth(total):
        return {"NET_BW_EGR_KILOBIT_PER_SEC": total, "NET_BW_IGR_KILOBIT_PER_SEC": total}

    for host, segments, bridge_rate, port_rate in (
        ("compute0", ["OTHER"], 5000, 10000),
        ("compute1", ["MSN_S1"], 5000, 10000),
        ("compute2", ["MSN_S2"], 5000, 10000),
        ("compute3", ["MSN_S1", "MSN_S2"], 1000, 1000),
    ):
        root = add(host, None, "", VCPU=8, MEMORY_MB=4096, DISK_GB=500)
        switch = add(f"{host}:ovs_agent", root, normal, NET_PACKET_RATE_KILOPACKET_PER_SEC=1000)
        cards = add(f"{host}:sriov_agent", root, direct)
        for index, segment in enumerate(segments):
            trait = f"CUSTOM_PHYSNET_{segment}"
            add(f"{host}:{('br_ex', 'br_ex2')[index]}", switch, f"{normal} {trait}", **bandwidth(bridge_rate))
            add(f"{host}:pf{index}", cards, f"{direct} {trait}", **bandwidth(port_rate))


# Those with `nothing` that are not APIFixture differ in Placement's configuration, which has no equivalent here.
FIXTURES = {
    "APIFixture": nothing,
    "CORSFixture": nothing,
    "OpenPolicyFixture": nothing,
    "LegacyRBACPolicyFixture": nothing,
    "SecureRBACPolicyFixture": nothing,
    "AllocationFixture": allocations,
    "SharedStorageFixture": shared_storage,
    "NonSharedStorageFixture": local_storage,
    "NUMAAggregateFixture": numa_aggregates,
    "NUMANetworkFixture": numa_networks,
    "DeepNUMANetworkFixture": deep_numa_networks,
    "GranularFixture": granular,
    "NeutronQoSMultiSegmentFixture": network_segments,
}
