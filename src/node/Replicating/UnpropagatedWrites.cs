using Hexad.Keyspace;
using Hexad.Scripting;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>Removes writes that are in no stream and cannot be undone, as those of a script that was ended in its middle.</summary>
public static class UnpropagatedWrites
{
    /// <summary>Drops all data, so that no client and no snapshot gets them. The node then needs a full copy from its primary.</summary>
    public static void Drop(StorageModule storage, Functions functions, ReplicationModule replication)
    {
        replication.Primary.DropAll();
        replication.Kept.SaveWithPartOfScript();
        replication.DataIsGone();
        storage.BesideKeys.DropWithKeys(FreeMode.Later);
        functions.Replace(new FunctionLibraries());
    }
}
