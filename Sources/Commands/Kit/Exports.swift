// Nearly every command works on a data directory and throws `CommandError`.
@_exported public import LocalNode
