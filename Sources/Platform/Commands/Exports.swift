// Nearly every command takes these options, works on a data directory and throws `CommandError`.
@_exported public import CommandKit
