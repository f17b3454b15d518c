// Nearly every command and assembly works on a data directory and throws `CommandError`.
@_exported public import CommandKit
