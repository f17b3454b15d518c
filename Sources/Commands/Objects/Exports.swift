// Every command throws `CommandError` and writes to the terminal.
@_exported public import CommandKit
