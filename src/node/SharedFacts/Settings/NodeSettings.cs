using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Durability;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>The users and options of this node, compared with those of a document.</summary>
internal sealed class NodeSettings(NodeState node, UserTable users, CallsModule calls, Action<OptionUpdates> optionsChanged)
{
    public const string CheckTopic = "facts.check";

    // Stored values that this node cannot take. They are no reason to refuse a change of something else.
    private List<(OptionRow Row, string Text)> _declined = [];

    /// <summary>The present users and shared options, as entries.</summary>
    public Dictionary<string, string?> Describe()
    {
        Dictionary<string, string?> values = [];
        foreach (User user in users.All) values[SettingEntries.User + user.Name] = $"{user.Rights}";
        foreach (OptionRow row in NodeOptions.Rows)
            if (row.CanBeShared) values[SettingEntries.Option + row.Name] = SettingEntries.ValueOf(node.Options.GetText(row));
        return values;
    }

    /// <summary>Fails the request if this node could not work with the document in it.</summary>
    public void Check(IncomingRpc rpc)
    {
        if (SharedDocument.Decode(rpc.Body) is not { } document) rpc.Fail(Report.Malformed);
        else if ((WhyNotOptions([.. Differing(document).Except(_declined)]) ?? WhyNotUsers(document)) is { } reason) rpc.Fail(reason);
        else rpc.RespondAtOnce([]);
    }

    public void ApplyOptions(SharedDocument document)
    {
        List<(OptionRow Row, string Text)> differing = Differing(document);
        // A node that was down has not checked them. It takes those that it can.
        bool fitTogether = WhyNotOptions(differing) is null;
        OptionUpdates updates = OptionUpdates.None;
        foreach ((OptionRow row, string text) in differing)
        {
            string? reason = (fitTogether ? null : WhyNotOptions([(row, text)])) ?? node.Options.Set(row, text);
            if (reason is null) updates |= row.Updates;
            else node.Host.Log(LogLevel.Warning, $"This node keeps its own value of the shared option {row.Name}: {reason}");
        }

        _declined = Differing(document);
        optionsChanged(updates);
    }

    public void ApplyUsers(SharedDocument document)
    {
        foreach (User user in users.All.Where(it => it != users.Default && document[SettingEntries.User + it.Name] is null).ToArray())
            users.Delete(user.Name);
        foreach ((string name, string rules) in DifferingUsers(document))
        {
            UserRights? rights = users.Parse(rules);
            if (rights is null) node.Host.Log(LogLevel.Warning, $"The shared user '{name}' is off here, since it has an unknown rule.");
            users.Set(name, rights ?? new UserRights(node.Commands, allChannelsByDefault: false));
        }
    }

    private IEnumerable<(string Name, string Rules)> DifferingUsers(SharedDocument document) =>
        document.Under(SettingEntries.User).Where(entry => users.Find(entry.Name)?.Rights.ToString() != entry.Value);

    // A later release may share options that this one lacks.
    private List<(OptionRow Row, string Text)> Differing(SharedDocument document) =>
    [
        .. document.Under(SettingEntries.Option).Where(static entry => NodeOptions.Find(entry.Name) is { CanBeShared: true })
            .Select(static entry => (Row: NodeOptions.Find(entry.Name)!, Text: SettingEntries.OptionTextOf(entry.Value)))
            .Where(it => node.Options.GetText(it.Row) != it.Text),
    ];

    private string? WhyNotOptions(List<(OptionRow Row, string Text)> values)
    {
        if (values.Count == 0) return null;
        NodeOptions options = node.Options;
        (List<string> before, long clientsBefore) = (values.ConvertAll(it => options.GetText(it.Row)), options.MaxClients);
        string? reason = null;
        foreach ((OptionRow row, string text) in values) reason ??= options.Set(row, text) is { } error ? $"{row.Name}: {error}" : null;
        if (options.MaxClients > clientsBefore && node.Host.Facts().MaxClients is var most && options.MaxClients > most)
            reason ??= $"its operating system allows maxclients {most} at most";
        reason ??= options.Contradiction ?? BusGreeting.WhyUnprotected(options);
        for (int i = 0; i < values.Count; i++) options.Set(values[i].Row, before[i]);
        return reason;
    }

    private string? WhyNotUsers(SharedDocument document)
    {
        UserRights? RightsOf(string name) => document[SettingEntries.User + name] is { } rules ? users.Parse(rules) : null;
        foreach ((string name, string rules) in DifferingUsers(document))
            if (!UserTable.IsName(name) || users.Parse(rules) is null) return $"it cannot read the rules of the user '{name}'";
        if (RightsOf(UserTable.DefaultName) is null) return "there would be no default user";
        bool isProtected = document[SettingEntries.Option + "protected-mode"] == "yes";
        bool mayReplicate = MayReplicate(name => users.Find(name)?.Rights, node.Options.ProtectedMode);
        return calls.Access.LocksOutWith(RightsOf) || (mayReplicate && !MayReplicate(RightsOf, isProtected))
            ? "it could not log in to the other nodes any more. First add the new password or user, and set masterauth and masteruser "
                + "on all nodes"
            : null;
    }

    // Which user the certificate of this node names is not known here.
    private bool MayReplicate(Func<string, UserRights?> rightsOf, bool isProtected)
    {
        (string name, byte[]? digest) = users.NodeLogin;
        if (digest is null && node.Options.TlsAuthClientsUser != TlsUserField.Off) return true;
        bool hasOtherMachines = calls.Members().Any(static it => it.Address is not ("" or "::1" or ['1', '2', '7', '.', ..]));
        if (isProtected && hasOtherMachines && rightsOf(UserTable.DefaultName)!.HasNoPassword) return false;
        return rightsOf(name) is { IsOn: true } rights && rights.HasPassword(digest)
            && rights.AllowsCommand(node.Commands["psync"u8]) && rights.AllowsCommand(node.Commands["replconf"u8]);
    }
}
