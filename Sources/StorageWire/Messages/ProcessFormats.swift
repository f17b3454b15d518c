package import Daemon
package import NIOCore

/// The formats of a process that runs from ring files. A proxy announces them to the storage processes, which report
/// them to `ringfort upgrade`. See `nodeCall` in `Documentation/formats/storage-wire.md`.
package struct ProcessFormats: Equatable, Sendable {
    /// The newest level that its program knows.
    package var known: FormatLevel
    /// The level that its `cluster.json` had at its start.
    package var written: FormatLevel

    package init(known: FormatLevel = .current, written: FormatLevel) {
        self.known = known
        self.written = written
    }

    package init?(reading bytes: inout ByteBuffer) {
        guard let (known, written) = bytes.readMultipleIntegers(as: (UInt32, UInt32).self) else { return nil }
        self.init(known: FormatLevel(rawValue: Int(known)), written: FormatLevel(rawValue: Int(written)))
    }

    package func write(to bytes: inout ByteBuffer) {
        bytes.writeMultipleIntegers(UInt32(clamping: known.rawValue), UInt32(clamping: written.rawValue))
    }

    /// Those of release 1.0, which does not announce any.
    package static let unannounced = ProcessFormats(known: .release1, written: .release1)

    /// A storage process's own formats, and those of the proxies that use it.
    package struct Report: Equatable, Sendable {
        package var own: ProcessFormats
        /// By their process numbers.
        package var proxies: [Int: ProcessFormats]

        package static let request = ByteBuffer(bytes: [0])
        /// How long a proxy is reported after it has last renewed its number.
        package static let proxySeconds: Int64 = 8

        package init(own: ProcessFormats, proxies: [Int: ProcessFormats] = [:]) {
            self.own = own
            self.proxies = proxies
        }

        package init?(decoding message: ByteBuffer) {
            var bytes = message
            guard let own = ProcessFormats(reading: &bytes) else { return nil }
            self.init(own: own)
            while let number = bytes.readInteger(as: UInt16.self) {
                guard let formats = ProcessFormats(reading: &bytes) else { return nil }
                proxies[Int(number)] = formats
            }
        }

        package var encoded: ByteBuffer {
            var bytes = ByteBuffer()
            own.write(to: &bytes)
            for (number, formats) in proxies {
                bytes.writeInteger(UInt16(clamping: number))
                formats.write(to: &bytes)
            }
            return bytes
        }
    }
}
