using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Durability;

namespace Hexad.Backup;

/// <summary>Combines the users and options of a backup with those of new machines. All are payloads of CLUSTER SETTINGS.</summary>
public sealed class InheritedSettings(byte[] saved, byte[] present)
{
    private const string User = "user:", DefaultUser = User + "default";

    // They belong to the machines.
    private static readonly string[] OwnEntries = [User + MachineDirectory.User, MemorySettings.Limit, MemorySettings.Backlog];

    private static readonly string[] Obstacles = ["option:maxmemory-policy", "option:min-replicas-to-write"];

    private readonly SharedDocument _saved = Decode(saved), _present = Decode(present);

    /// <summary>The value of an entry of the tools in a payload, or null.</summary>
    public static string? ToolEntryIn(byte[] payload, string name) => Decode(payload)[SharedDocument.ToolPrefix + name];

    /// <summary>The options decide how values are stored. No saved user logs in yet, and no key is evicted or refused.</summary>
    public byte[] WhileRestoring()
    {
        IEnumerable<string> users = _saved.Under(User).Select(static user => User + user.Name);
        return _saved.With(Present([.. OwnEntries, .. users, DefaultUser, .. Obstacles])).Encode();
    }

    /// <param name="hasNewPassword">Whether the default user also keeps its present password. It then always needs one.</param>
    public byte[] Afterwards(bool hasNewPassword)
    {
        Dictionary<string, string?> changes = Present(OwnEntries);
        if (!hasNewPassword) return _saved.With(changes).Encode();
        string[] rules = [.. (_saved[DefaultUser] ?? "").Split(' ').Where(static rule => rule != "nopass")];
        changes[DefaultUser] = string.Join(' ', rules);
        string[] needed = rules is ["off", ..] ? [] : ["default"];
        return RestoredUsers.Of(_saved.With(changes).Encode(), [$"user default {_present[DefaultUser]}"], needed, []).Settings;
    }

    private static SharedDocument Decode(byte[] payload) =>
        SharedDocument.Decode(payload) ?? throw new IOException("The users and options cannot be read.");

    private Dictionary<string, string?> Present(string[] names) => names.Distinct().ToDictionary(static it => it, it => _present[it]);
}
