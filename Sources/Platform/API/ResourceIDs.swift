package import PlatformKit

/// The kinds of resources whose ids pass between services. A service's other ids are `ResourceID`s of its own types.
package enum ResourceKind {
    package enum Server {}
    package enum Flavor {}
    package enum ServerGroup {}
    package enum Image {}
    package enum Volume {}
    package enum VolumeType {}
    package enum Snapshot {}
    package enum Backup {}
    package enum Attachment {}
    package enum RestorePoint {}
    package enum Network {}
    package enum Subnet {}
    package enum Port {}
    package enum Router {}
    package enum FloatingIP {}
    package enum SecurityGroup {}
    package enum SecurityGroupRule {}
    package enum QoSPolicy {}
    package enum Provider {}
    package enum DatabaseInstance {}
}

package typealias ServerID = ResourceID<ResourceKind.Server>
package typealias FlavorID = ResourceID<ResourceKind.Flavor>
package typealias ServerGroupID = ResourceID<ResourceKind.ServerGroup>
package typealias ImageID = ResourceID<ResourceKind.Image>
package typealias VolumeID = ResourceID<ResourceKind.Volume>
package typealias VolumeTypeID = ResourceID<ResourceKind.VolumeType>
package typealias SnapshotID = ResourceID<ResourceKind.Snapshot>
package typealias BackupID = ResourceID<ResourceKind.Backup>
package typealias AttachmentID = ResourceID<ResourceKind.Attachment>
package typealias RestorePointID = ResourceID<ResourceKind.RestorePoint>
package typealias NetworkID = ResourceID<ResourceKind.Network>
package typealias SubnetID = ResourceID<ResourceKind.Subnet>
package typealias PortID = ResourceID<ResourceKind.Port>
package typealias RouterID = ResourceID<ResourceKind.Router>
package typealias FloatingIPID = ResourceID<ResourceKind.FloatingIP>
package typealias SecurityGroupID = ResourceID<ResourceKind.SecurityGroup>
package typealias SecurityGroupRuleID = ResourceID<ResourceKind.SecurityGroupRule>
package typealias QoSPolicyID = ResourceID<ResourceKind.QoSPolicy>
package typealias ProviderID = ResourceID<ResourceKind.Provider>
package typealias DatabaseInstanceID = ResourceID<ResourceKind.DatabaseInstance>
