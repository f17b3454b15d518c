package import PlatformKit

extension ResourceKind {
    package enum DatabaseConfiguration {}
}

package typealias DatabaseConfigurationID = ResourceID<ResourceKind.DatabaseConfiguration>

/// A database instance.
package struct DatabaseInstanceView: Document {
    /// Where it keeps its data, in GiB.
    package struct Volume: Document {
        package var size = 0
        @Field(.omitsNil) package var used: Double?

        package init() {}
    }

    /// The flavor of its server.
    package struct Flavor: Document {
        package var id = FlavorID.blank
        package var links: [LinkView] = []

        package init() {}
    }

    /// Its primary, or one of its replicas.
    package struct Peer: Document {
        package var id = DatabaseInstanceID.blank
        package var links: [LinkView] = []

        package init() {}
    }

    /// Its configuration group.
    package struct Configuration: Document {
        package var id = DatabaseConfigurationID.blank
        package var name = ""
        package var links: [LinkView] = []

        package init() {}
    }

    /// Where clients connect to.
    package struct Address: Document {
        package var address = ""
        package var type = ""
        @Field(.omitsNil) package var network: NetworkID?

        package init() {}

        /// An address without a network is public.
        package init(_ address: String, on network: NetworkID?) {
            self.address = address
            self.network = network
            type = network == nil ? "public" : "private"
        }
    }

    /// What is wrong with it, or why its last operation has failed.
    package struct Failure: Document {
        package var message = ""
        package var created = Moment.blank
        package var details = Null()

        package init() {}
    }

    /// How clients connect with TLS.
    package struct TLS: Document {
        package var port = 0
        /// A connection string or a command, which verifies the certificate with the file `ca.pem`.
        @Field(.omitsNil) package var connection: String?

        package init() {}
    }

    /// The archive of its log. The times are those of its newest unbroken part, by the database's clock.
    package struct Archive: Document {
        package var days = 0
        @Field([.omitsNil, .time(.secondsWithZone)]) package var restorableFrom: Moment?
        @Field([.omitsNil, .time(.secondsWithZone)]) package var restorableUntil: Moment?
        /// Why it lacks recent commits.
        @Field(.omitsNil) package var problem: String?

        package init() {}
    }

    package static let envelope: Envelope = "instance"

    package var id = DatabaseInstanceID.blank
    package var links: [LinkView] = []
    package var name = ""
    /// Its task, or else its health.
    package var status = ""
    package var operatingStatus = ""
    package var flavor = Flavor()
    package var datastore = DatastoreReference()
    package var volume = Volume()
    package var access = DatabaseAccess()
    package var tenantID = ""
    package var created = Moment.blank
    package var updated = Moment.blank
    package var port = 0
    /// When its build, or its last restore, has succeeded.
    @Field([.omitsNil, .time(.microseconds)]) package var launchedAt: Moment?
    @Field(.omitsNil) package var locality: DatabaseLocality?
    @Field(.omitsNil) package var serviceStatusUpdated: Moment?
    @Field(.omitsNil) package var addresses: [Address]?
    @Field(.omitsNil) package var ip: [String]?
    @Field(.omitsNil) package var replicaOf: Peer?
    @Field(.omitsNil) package var replicating: Bool?
    @Field(.omitsNil) package var replicas: [Peer]?
    @Field(.omitsNil) package var configuration: Configuration?
    @Field(.omitsNil) package var tls: TLS?
    @Field(.omitsNil) package var archive: Archive?
    @Field(.omitsNil) package var fault: Failure?
    @Field([.omitsNil, .adminView]) package var serverID: ServerID?
    @Field([.omitsNil, .adminView]) package var volumeID: VolumeID?

    package init() {}

    /// Whether it has no task and takes requests.
    package var isReady: Bool { ["ACTIVE", "RESTART_REQUIRED", "BLOCKED"].contains(status) }
    package var hasFailed: Bool { status == "ERROR" }
}

/// The certificate of the authority that signs those of a project's instances.
package struct DatabaseCertificateView: Document {
    package static let envelope: Envelope = "certificate"

    package var pem = ""

    package init() {}
}

/// Who can connect to an instance. What a request leaves out stays as it is.
package struct DatabaseAccess: Document {
    @Field(.ignoresNull) package var isPublic = false
    /// An empty list admits everyone who can reach the port.
    @Field(.troveList) package var allowedCIDRs: [String] = []

    package init() {}
}

/// Whether an instance and its replicas share a host.
package enum DatabaseLocality: String, FieldChoice {
    case affinity
    case antiAffinity = "anti-affinity"
}
