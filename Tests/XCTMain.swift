import Testing

/// The entry point of the unit tests. Without it SwiftPM builds an index of every module to look for XCTest cases.
@main struct Runner {
    static func main() async {
        await Testing.__swiftPMEntryPoint() as Never
    }
}
