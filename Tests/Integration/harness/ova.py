"""OVA files in the shapes that VMware and VirtualBox export."""

import hashlib
import io
import pathlib
import subprocess
import tarfile
import tempfile

STREAM = "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"


def vmdk(contents, size=1 << 20):
    """A streamOptimized disk that begins with the contents."""
    with tempfile.TemporaryDirectory() as scratch:
        raw, converted = pathlib.Path(scratch, "raw"), pathlib.Path(scratch, "disk.vmdk")
        with raw.open("wb") as file:
            file.write(contents)
            file.truncate(size)
        options = ("-f", "raw", "-O", "vmdk", "-o", "subformat=streamOptimized")
        subprocess.run(["qemu-img", "convert", *options, raw, converted], check=True)
        return converted.read_bytes()


def item(kind, tag="Item", prefix="rasd", **fields):
    children = "".join(f"<{prefix}:{name}>{value}</{prefix}:{name}>" for name, value in fields.items())
    return f"<{tag}>{children}<{prefix}:ResourceType>{kind}</{prefix}:ResourceType></{tag}>\n"


def envelope(files, disks, system):
    references = "".join(f'<File ovf:href="{name}" ovf:id="file{n}"/>' for n, name in enumerate(files, 1))
    filled = "".join(
        f'<Disk ovf:capacity="1" ovf:capacityAllocationUnits="byte * 2^20" ovf:diskId="vmdisk{n}" '
        f'ovf:fileRef="file{n}" ovf:format="{STREAM}"/>'
        for n in range(1, len(files) + 1)
    )
    return f"""<?xml version="1.0"?>
        <Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
          xmlns:rasd="urn:rasd" xmlns:sasd="urn:sasd" xmlns:vmw="urn:vmware" xmlns:vbox="urn:virtualbox">
        <References>{references}</References><DiskSection>{filled}{disks}</DiskSection>
        <VirtualSystem ovf:id="machine">{system}</VirtualSystem></Envelope>"""


def vmware(first, second, os_type="debian12_64Guest", settings=None, devices=""):
    """The files of a machine with two disks and an empty one of 2 GiB. Its devices are not listed in disk order."""
    drives = "".join(
        item(17, AddressOnParent=n - 1, HostResource=f"ovf:/disk/vmdisk{n}", InstanceID=10 + n, Parent=3)
        for n in (2, 1, 3)
    )
    hardware = (
        item(3, InstanceID=1, VirtualQuantity=2)
        + item(4, AllocationUnits="byte * 2^20", InstanceID=2, VirtualQuantity=64)
        + item(6, InstanceID=3, ResourceSubType="VirtualSCSI")
        + item(5, InstanceID=4)
        + item(15, InstanceID=5, Parent=4, ResourceSubType="vmware.cdrom.remotepassthrough")
        + item(10, InstanceID=6, ResourceSubType="VmxNet3")
        + drives
        + devices
        + "".join(f'<vmw:Config vmw:key="{key}" vmw:value="{value}"/>' for key, value in (settings or {}).items())
    )
    disks = {"machine-disk1.vmdk": first, "machine-disk2.vmdk": second}
    descriptor = envelope(
        disks,
        '<Disk ovf:capacity="2" ovf:capacityAllocationUnits="byte * 2^30" ovf:diskId="vmdisk3"/>',
        f'<OperatingSystemSection ovf:id="1" vmw:osType="{os_type}"/>'
        f"<VirtualHardwareSection>{hardware}</VirtualHardwareSection>",
    ).encode()
    listed = {"machine.ovf": descriptor, **disks}
    manifest = "".join(f"SHA256({name})= {hashlib.sha256(data).hexdigest()}\n" for name, data in listed.items())
    return {"machine.ovf": descriptor, "machine.mf": manifest.encode(), **disks, "machine.nvram": b"MRVN"}


def virtualbox(disk, name="My machine"):
    """The files of an EFI machine with one SATA disk, in OVF 2.0, where the manifest comes last."""
    hardware = (
        item(4, AllocationUnits="MegaBytes", InstanceID=2, VirtualQuantity=128)
        + item(5, InstanceID=3, ResourceSubType="PIIX4")
        + item(20, InstanceID=4, ResourceSubType="AHCI")
        + item(17, "StorageItem", "sasd", AddressOnParent=0, HostResource="/disk/vmdisk1", InstanceID=5, Parent=4)
        + item(10, InstanceID=6, ResourceSubType="E1000")
    )
    system = f"""<OperatingSystemSection ovf:id="96"><vbox:OSType>Debian_64</vbox:OSType></OperatingSystemSection>
        <VirtualHardwareSection>{hardware}</VirtualHardwareSection>
        <vbox:Machine><Hardware><Firmware type="EFI"/></Hardware></vbox:Machine>"""
    files = {f"{name}.ovf": envelope([f"{name}-disk001.vmdk"], "", system).encode(), f"{name}-disk001.vmdk": disk}
    manifest = "".join(f"SHA1 ({name}) = {hashlib.sha1(data).hexdigest()}\r\n" for name, data in files.items())
    return {**files, f"{name}.mf": manifest.encode()}


def archive(files, tar_format=tarfile.USTAR_FORMAT):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tar_format) as tar:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))
    return buffer.getvalue()
