using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>How others learn that the keys of a slot have been removed.</summary>
public enum RemovalReport
{
    /// <summary>The caller reports and propagates whole slots, which takes constant time. Only Hexad nodes can repeat that.</summary>
    ByCaller,

    /// <summary>Each key is reported as changed, and propagated as DEL, which every server can repeat.</summary>
    EachKey,

    /// <summary>The same in place of the running command, and with a keyspace notification for each key.</summary>
    AsCommand,
}

/// <summary>The one way to remove all keys of a slot.</summary>
public static class SlotRemoval
{
    private const int KeysPerDelete = 128;

    /// <summary>Takes the slot's table out of each database, to be freed in slices.</summary>
    public static void Remove(CommandServices services, SlotIndex slot, RemovalReport report)
    {
        foreach (Database database in services.Databases.Visible)
        {
            long count = database.CountInSlot(slot);
            KeyBuffer? keys = report == RemovalReport.ByCaller || count == 0 ? null : new KeyBuffer();
            if (keys is not null) database.KeysInSlot(slot, int.MaxValue, keys);
            database.FlushSlot(slot, FreeMode.Later);
            services.Changes += count;
            if (keys is not null) Report(services, database, keys, asCommand: report == RemovalReport.AsCommand);
        }
    }

    private static void Report(CommandServices services, Database database, KeyBuffer keys, bool asCommand)
    {
        for (int i = 0; i < keys.Count; i++)
        {
            if (i % KeysPerDelete == 0)
            {
                int arguments = 1 + Math.Min(KeysPerDelete, keys.Count - i);
                if (asCommand) services.Propagation.Instead(database.Index, arguments);
                else services.Propagation.Also(database.Index, arguments);
                services.Propagation.Add("DEL"u8);
            }

            services.Propagation.Add(keys[i]);
            services.KeyChanged(database, keys[i]);
            if (asCommand) services.Notify(EventClass.Generic, "del", keys[i], database);
        }
    }
}
