/// The console that a token opens.
///
/// Every node with a cloud port relays consoles at `/console?token=TOKEN`, for guests on any host:
///
/// | type | URL to hand out | what it is |
/// |---|---|---|
/// | `novnc` | `http(s)://CLOUD/console?token=TOKEN` | a page with noVNC; as a WebSocket, the VNC protocol |
/// | `serial` | `ws(s)://CLOUD/console?token=TOKEN` | a WebSocket with the bytes of the serial port |
///
/// Frames are binary, and the subprotocol `binary` is accepted but not required.
package struct ConsoleTarget: Sendable, Equatable {
    package enum Kind: String, Sendable, Codable {
        case vnc, serial
    }

    /// Finds the console of a token: `nil` if it is unknown or has expired. It may block.
    package typealias Lookup = @Sendable (_ token: String) throws -> ConsoleTarget?

    package static let path = "/console"

    package var guest: String
    package var kind: Kind
    /// The `HostResources.address` of the guest's host.
    package var address: String

    package init(guest: String, kind: Kind, address: String) {
        self.guest = guest
        self.kind = kind
        self.address = address
    }
}
