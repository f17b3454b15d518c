// Nearly every file here works on a node and its data directory.
@_exported public import CloudRuntime
