import NIOCore
import Synchronization
import Testing

@testable import Proxy
@testable import S3API

@Suite(.timeLimit(.minutes(1))) struct EarlyCopyResponseTests {
    @Test func aCopyThatHasNamedItsVersionDoesNotStartOver() async throws {
        try await TestProxy.run { proxy in
            let encrypted = ["x-amz-server-side-encryption": "AES256"]
            var steps: [Door] = [
                .s3("PUT /main"), .s3("PUT /other"), .s3("PUT /main?versioning", body: Door.versioning),
            ]
            // The first segment exceeds the upload's window, so the copy waits for the disks after it has its version.
            steps.append(.s3("PUT /other/s1", body: String(repeating: "x", count: 6 << 20)))
            // The segment after it is opened in advance.
            steps.append(.s3("PUT /other/s2", body: Door.payload))
            steps.append(.s3("PUT /other/s3", encrypted, body: Door.payload))
            steps.append(.swift("putObject", "PUT /other/large", ["X-Object-Manifest": "other/s"]))
            for step in steps {
                let response = try await proxy.send(step.request(by: .owner))
                try #require(step.success.contains(response.status), "\(step.line): \(response)")
            }

            let observer = proxy.observer
            try await proxy.onLoop { Self.respondEarly(observer, on: $0.eventLoop, until: .now() + .seconds(10)) }
            let copy = Door.s3("PUT /main/new", ["x-amz-copy-source": "/other/large"])
            let response = try await proxy.send(copy.request(by: .owner))
            #expect(response.status == 200 && response.head.contains("x-amz-version-id"), "\(response)")
            #expect(response.body.contains("<Code>OperationAborted"), "\(response)")
            let versions = try await proxy.send(Door.s3("GET /main?versions").request(by: .owner))
            #expect(versions.status == 200 && !versions.body.contains("<Version>"), "\(versions)")
        }
    }

    /// Begins the response as soon as the copy has a version, as the timer would for a slow one.
    private static func respondEarly(_ observer: TestProxy.Observer, on loop: any EventLoop, until end: NIODeadline) {
        let state = observer.state.withLock { $0 }
        if state.route == "S3 PUT object copy", let early = state.request?.s3.keepAlive, early.pendingVersion?() != nil
        {
            return early.beat()
        }
        guard loop.now < end else { return }
        loop.scheduleTask(in: .microseconds(10)) { respondEarly(observer, on: loop, until: end) }
    }
}
