import Testing

@testable import Simulation

struct BucketSimulationTests {
    /// The few features that a bug needs. With only those, most seeds find it, also after a change of timing.
    enum Scenario: CaseIterable {
        /// `DeleteBucket` destroyed new objects, and writes outlived their bucket.
        case bucketDeletion, bucketDeletionThroughOneProxy
        /// A deleted rule went on, also through a legal hold, and an expiration hid a new write.
        case deletedRule, expiration
        /// A conditional write that lost was listed, and was replicated after a crash.
        case losingWrite, losingWriteAtTwoSites
        /// A key had no current version while one was deleted.
        case versionDeletion
        /// Tags undid a hold, a hold and a deletion both succeeded, and a hold missed the null version.
        case holds
        /// The deletion of an old version revived an expired key.
        case expiry
        /// The write of a crashed node revived a deleted bucket.
        case lateWrite
        /// The sweeper destroyed what a lost shard had listed.
        case lostShard
        /// A locked large object lost its segment, and a locked symlink its target.
        case lockedSegments, lockedSymlink
        /// Large settings that were sent at once erased the oldest ones, and one inventory configuration another.
        case settings
        /// The sweeper meets an idle upload that gets a part, or is being completed.
        case idleUploads
        /// Writers and paused nodes meet the cut, and clients meet a fill or a restore.
        case cut, fork, restore, foreignBase
        /// Clients, snapshots and crashes meet a change of the storage policy.
        case conversion

        var features: Set<BucketFeature> {
            switch self {
            case .bucketDeletion: [.bucketDeletion, .multipart, .slowClients]
            case .bucketDeletionThroughOneProxy: [.bucketDeletion, .multipart, .slowClients, .singleProxy]
            case .deletedRule: [.lifecycle, .locks]
            case .expiration: [.lifecycle, .versioning]
            case .losingWrite: [.conditions, .versioning, .crashes]
            case .losingWriteAtTwoSites: [.conditions, .crashes, .secondSite]
            case .versionDeletion: [.versioning, .crashes]
            case .holds: [.locks, .tags]
            case .expiry: [.expiry, .versioning]
            case .lateWrite: [.bucketDeletion, .linkFaults, .versioning]
            case .lostShard: [.lostListings, .shards, .multipart, .versioning]
            case .lockedSegments: [.locks, .largeObjects]
            case .lockedSymlink: [.locks, .symlinks]
            case .settings: [.settings, .locks, .crashes]
            case .idleUploads: [.idleUploads, .versioning, .crashes]
            case .cut: [.snapshots, .conditions, .linkFaults]
            case .fork: [.forks, .versioning, .multipart, .bucketDeletion]
            case .restore: [.restores, .versioning, .multipart]
            case .conversion: [.conversions, .versioning, .multipart, .snapshots, .crashes]
            case .foreignBase: [.foreignBase, .conditions, .crashes]
            }
        }
    }

    @Test(arguments: Scenario.allCases, 1...6 as ClosedRange<UInt64>)
    func aScenarioMatchesTheModel(scenario: Scenario, seed: UInt64) throws {
        let figures = try BucketSimulation(seed: seed, features: scenario.features).run()
        #expect(figures.unknown < figures.steps / 2)
    }

    /// In this seed a listing meets the copy of an object whose metadata was changed before versioning.
    @Test func anObjectThatBecomesAVersionIsListedOnce() throws {
        #expect(try BucketSimulation(seed: 99_401_161, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a proxy admits the deletion of a version while its bucket is being deleted.
    @Test func aDeletionThatFindsNothingNoticesThatItsBucketIsGone() throws {
        #expect(try BucketSimulation(seed: 17_995_524_690_000_028).brokenPromise()?.description == nil)
    }

    /// In this seed a replica's write is interrupted, at a node whose clock is behind that of the previous one's.
    @Test func anInterruptedReplicaDoesNotTakeTheKeyBackAtItsSource() throws {
        #expect(try BucketSimulation(seed: 89_400_802, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a replica misses that its bucket is created again, and later gets the totals of its shards.
    @Test func aBucketThatIsCreatedAgainStaysInItsAccount() throws {
        #expect(try BucketSimulation(seed: 89_401_229, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed replication records a key's expiry in a version just after its transition.
    @Test func aChangeByReplicationKeepsTheBytesOfATransition() throws {
        #expect(try BucketSimulation(seed: 89_502_307, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a bucket is being deleted while a completed upload's version is stored, but not yet listed.
    @Test func aRefusedDeletionOfABucketKeepsTheParts() throws {
        #expect(try BucketSimulation(seed: 89_502_028, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a deletion of the bucket that is refused in the end meets an upload to another storage class.
    @Test func anUploadWhosePartWasClearedIsNotAcknowledged() throws {
        #expect(try BucketSimulation(seed: 89_700_701, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a deletion of the bucket sweeps a version whose pointer a second write has just replaced.
    @Test func aSweptVersionIsNotAcknowledged() throws {
        #expect(try BucketSimulation(seed: 91_101_013, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a request that enables versioning is interrupted, and the nodes write with and without it.
    @Test func interruptedVersioningLosesNoVersion() throws {
        #expect(try BucketSimulation(seed: 91_201_130, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a manifest names a segment in a bucket whose own table is lost.
    @Test func aManifestWithAnUnreadableSegmentLeavesNothing() throws {
        #expect(try BucketSimulation(seed: 92_101_695, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a client changes a version just before its transition commits.
    @Test func aTransitionThatHasLostKeepsNoBucketFromBeingDeleted() throws {
        #expect(try BucketSimulation(seed: 600_157, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a transition reaches one replica, and the others take a status with the same timestamp.
    @Test func aVersionStaysReadableAfterAnInterruptedTransition() throws {
        #expect(try BucketSimulation(seed: 603_744, varies: false).brokenPromise()?.description == nil)
    }

    /// In this seed a pending version is on one replica when a snapshot is taken.
    @Test func aFailedVersionFromBeforeASnapshotKeepsNoBucketFromBeingDeleted() throws {
        #expect(try BucketSimulation(seed: 276).brokenPromise()?.description == nil)
    }

    /// In this seed a node is down during a snapshot, and then takes a worker's change of a later version.
    @Test func aDeviceThatHasMissedAFenceChangesNoSnapshot() throws {
        #expect(try BucketSimulation(seed: 582_431_961).brokenPromise()?.description == nil)
    }

    @Test(arguments: [nil, Set(BucketFeature.allCases).subtracting(BucketFeature.fewerCopies + [.previousFormats])])
    func aSeedDecidesEverything(features: Set<BucketFeature>?) throws {
        let traces = try [1, 1, 2].map { try BucketSimulation(seed: $0, features: features).run().trace }
        #expect(traces[0] == traces[1])
        #expect(traces[0] != traces[2])
    }
}
