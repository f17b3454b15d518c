"""Real guests on libvirt and QEMU."""
