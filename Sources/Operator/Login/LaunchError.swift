/// Why a command cannot go on, for the user.
package struct LaunchError: Error, CustomStringConvertible {
    package let description: String
    /// The cloud was unreachable or unavailable.
    package let isTemporary: Bool

    package init(_ description: String, isTemporary: Bool = false) {
        self.description = description.printable
        self.isTemporary = isTemporary
    }
}

extension String {
    /// Without the control characters that text from a server could use to take over a terminal.
    package var printable: String {
        String(String.UnicodeScalarView(unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }))
    }
}
