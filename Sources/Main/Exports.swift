// Nearly every command and assembly works on a data directory and throws `CommandError`.
@_exported public import CommandKit
// The assemblies connect the parts that these two have.
@_exported public import Node
@_exported public import NodeServices
