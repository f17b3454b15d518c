import AMQP
import ArgumentParser
import Daemon
import Glibc
import Logging
import Messaging
import Ring

/// Prints a line that others read at once. `fflush` would wait for the thread that reads the standard input.
private func say(_ line: String) {
    let bytes = Array("\(line)\n".utf8)
    _ = write(STDOUT_FILENO, bytes, bytes.count)
}

/// One side of a conversation over a message broker, for tests whose other side is a program of others.
@main struct MessagingPeer: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ringfort-messaging-peer", subcommands: [Serve.self, Call.self])

    struct Place: ParsableArguments {
        @Option(help: "amqp://USER:PASSWORD@HOST/") var broker: String
        @Option(help: "Exchange of the service.") var exchange = "peer"
        @Option(help: "What is served or called.") var topic = "work"
        @Option(help: "One server of the topic.") var server: String?
        @Option(help: "Seconds without a sign of life after which a call fails.") var silence = 60
        @Flag(help: "Queues on several nodes of the broker.") var replicated = false

        func bus() throws -> BrokerBus {
            guard let address = BrokerAddress(broker) else { throw ValidationError("no address: \(broker)") }
            let logger = Logger(label: "peer") { StreamLogHandler.standardError(label: $0) }
            let durability = replicated ? BrokerBus.Durability.replicated : .transient
            return try BrokerBus(durability: durability, silence: silence, logger: logger) { address }
        }
    }

    /// Serves a topic until its standard input ends.
    struct Serve: ParsableCommand {
        @OptionGroup var place: Place

        func run() throws {
            let bus = try place.bus()
            let name = place.server ?? "peer"
            let endpoint = Endpoint(version: "1.5") { call in
                switch call.method {
                case "echo": return .object(call.arguments + [JSONMember("server", .string(name))] + call.context)
                case "find": throw RemoteFailure("LookupError", module: "builtins", "there is no \(call["name"].text)")
                case "rest":
                    sleep(UInt32(call["seconds"].integer ?? 0))
                    return .null
                case "tell":
                    say("told \(call["text"].text)")
                    return .null
                default: throw RemoteFailure.noSuchMethod(call.method)
                }
            }
            let server = try bus.serve(Topic(place.exchange, place.topic), as: name, threads: 4, [endpoint])
            let listener = try bus.listen(threads: 1) { say("heard \($0.text)") }
            say("ready")
            while readLine() != nil {}
            listener.close()
            server.close()
            bus.close()
        }
    }

    /// Calls what each line of the standard input says, `METHOD JSON-OBJECT`, and prints the answers.
    struct Call: ParsableCommand {
        @OptionGroup var place: Place
        @Option(help: "Of the interface.") var version = "1.0"
        @Option(help: "Seconds for each answer.") var within = 20

        func run() throws {
            let (bus, topic) = (try place.bus(), Topic(place.exchange, place.topic))
            while let line = readLine() {
                let parts = line.split(separator: " ", maxSplits: 1)
                guard parts.count == 2, let version = InterfaceVersion(version),
                    case .object(let arguments) = try JSONValue(parsing: parts[1].utf8)
                else { throw ValidationError("no call: \(line)") }
                let call = MethodCall(
                    String(parts[0]), version: version, arguments, context: [JSONMember("user_id", .string("jane"))])
                do throws(MessageError) {
                    switch call.method {
                    case "notify": bus.notify(.object(arguments))
                    case "cast": try bus.cast(topic, to: .all, call)
                    default:
                        let answer = try bus.call(topic, server: place.server, call, within: .seconds(within))
                        say("answer \(answer.text)")
                    }
                } catch {
                    say("error \(error)")
                }
            }
            bus.close()
        }
    }
}
