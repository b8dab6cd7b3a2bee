using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The connections of the sentinel port, and CLIENT, which sees no others.</summary>
internal sealed class SentinelClients(NodeState node, ServingModule serving)
{
    private const int MaxListBytes = 16 * 1024 * 1024;
    private readonly SortedDictionary<long, SentinelClient> _byId = [];
    private MonotonicMs? _pausedUntil;

    public IReadOnlyCollection<SentinelClient> All => _byId.Values;

    /// <summary>Whether CLIENT PAUSE holds all requests.</summary>
    public bool ArePaused => _pausedUntil is not null;

    /// <summary>The number of connections since the start, which is the id of the last.</summary>
    public long Accepted { get; set; }

    /// <summary>The number of calls since the start.</summary>
    public long Calls { get; set; }

    /// <summary>Why a text cannot be the name of a client or its library, or null.</summary>
    public static string? WhyNoName(string text) => text.AsSpan().ContainsAnyExceptInRange('!', '~')
        ? "Client names cannot contain spaces, newlines or special characters."
        : null;

    public void Add(SentinelClient client)
    {
        _byId.Add(client.Id, client);
        serving.Sessions.OtherLinks++;
    }

    public void Forget(SentinelClient client)
    {
        if (_byId.Remove(client.Id)) serving.Sessions.OtherLinks--;
    }

    public void Tick()
    {
        if (!(node.Now.Monotonic >= _pausedUntil)) return;
        _pausedUntil = null;
        foreach (SentinelClient client in All.ToList()) client.Continue();
    }

    /// <summary>A subcommand of CLIENT, with the right number of arguments.</summary>
    public void Run(SentinelClient client, string name, string[] rest)
    {
        ReplyWriter reply = client.Reply;
        switch (name)
        {
            case "id": reply.Integer(client.Id); break;
            case "getname" when client.Name.Length == 0: reply.Null(); break;
            case "getname": reply.Bulk(client.Name); break;
            case "getredir": reply.Integer(client.Tracking.Redirection); break;
            case "trackinginfo": client.Tracking.Describe(reply); break;
            case "info": List(reply, [client]); break;
            case "list": List(client, rest); break;
            case "kill": Kill(client, rest); break;
            case "reply": Answer(client, client.ChooseReplies(rest[0].ToLowerInvariant()) ? null : "syntax error"); break;
            // No command of this port blocks.
            case "unblock" when SentinelCommands.Number(rest[0]) is null: reply.Error(ErrorReplies.NotAnInteger); break;
            case "unblock": reply.Integer(0); break;
            default: Answer(client, Change(client, name, rest)); break;
        }
    }

    private static void Answer(SentinelClient client, string? error)
    {
        if (error is null) client.Reply.Ok();
        else client.Reply.Error("ERR " + error);
    }

    private string? Change(SentinelClient client, string name, string[] rest)
    {
        string first = rest.FirstOrDefault("").ToLowerInvariant();
        if (name is "setname" or "setinfo" && WhyNoName(rest[^1]) is { } error) return error;
        switch (name, first)
        {
            case ("tracking", _): return client.Tracking.Switch(rest, _byId.ContainsKey);
            case ("caching", _): return client.Tracking.Choose(first);
            case ("pause", _): return Pause(rest);
            case ("setname", _): client.Name = rest[0]; break;
            case ("setinfo", "lib-name"): client.LibraryName = rest[1]; break;
            case ("setinfo", "lib-ver"): client.LibraryVersion = rest[1]; break;
            case ("setinfo", _): return $"Unrecognized option '{SentinelCommands.Shown(rest[0])}'";
            // The port evicts no clients, and has no keys. A pause holds UNPAUSE as well, so none is running.
            case ("no-evict" or "no-touch", "on" or "off") or ("unpause", _): break;
            default: return "syntax error";
        }

        return null;
    }

    // WRITE holds nothing, since the port has no writes.
    private string? Pause(string[] rest)
    {
        string mode = rest.Length > 1 ? rest[1].ToLowerInvariant() : "all";
        if (rest.Length > 2 || mode is not ("all" or "write")) return "CLIENT PAUSE mode must be WRITE or ALL";
        if (SentinelCommands.Number(rest[0]) is not (>= 0 and <= int.MaxValue and long ms))
            return "timeout is not an integer or out of range";
        if (mode == "all" && ms > 0) _pausedUntil = node.Now.Monotonic + ms;
        return null;
    }

    private void List(SentinelClient client, string[] rest)
    {
        if (rest is [string first, _, _, ..] && first.Equals("id", StringComparison.OrdinalIgnoreCase))
        {
            long?[] ids = [.. rest.Skip(1).Select(SentinelCommands.Number)];
            if (ids.Contains(null)) Answer(client, "Invalid client ID");
            else List(client.Reply, ids.Select(id => _byId.GetValueOrDefault(id!.Value)).OfType<SentinelClient>());
        }
        else if (Select(client, rest, skipsCaller: false) is { } chosen) List(client.Reply, chosen);
    }

    private void List(ReplyWriter reply, IEnumerable<SentinelClient> clients)
    {
        var text = new StringBuilder();
        foreach (SentinelClient client in clients.TakeWhile(_ => text.Length <= MaxListBytes)) client.Describe(text, node.Now.Monotonic);
        if (text.Length > MaxListBytes) reply.Error("ERR the description of these clients would be larger than 16 MB"u8);
        else reply.Verbatim(Encoding.Latin1.GetBytes(text.ToString()), "txt"u8);
    }

    private void Kill(SentinelClient client, string[] rest)
    {
        bool hasFilters = rest.Length > 1;
        if (Select(client, hasFilters ? rest : ["addr", rest[0]], skipsCaller: hasFilters) is not { } chosen) return;
        if (hasFilters) client.Reply.Integer(chosen.Count);
        else Answer(client, chosen.Count > 0 ? null : "No such client");
        foreach (SentinelClient other in chosen) other.Close(other == client ? CloseMode.AfterFlush : CloseMode.Now);
    }

    // Null after an error reply.
    private List<SentinelClient>? Select(SentinelClient caller, string[] filters, bool skipsCaller)
    {
        List<SentinelClient> chosen = [.. All];
        for (int i = 0; i < filters.Length; i += 2)
        {
            string name = i + 1 < filters.Length ? filters[i].ToLowerInvariant() : "", value = filters.ElementAtOrDefault(i + 1) ?? "";
            string keyword = value.ToLowerInvariant();
            if (name == "skipme" && keyword is "yes" or "no") skipsCaller = keyword == "yes";
            else if (FilterOf(name, value) is { } matches) chosen.RemoveAll(client => !matches(client));
            else
            {
                caller.Reply.Error(ErrorReplies.Syntax);
                return null;
            }
        }

        if (skipsCaller) chosen.Remove(caller);
        return chosen;
    }

    private Predicate<SentinelClient>? FilterOf(string name, string value) =>
        (name, value.ToLowerInvariant(), SentinelCommands.Number(value)) switch
        {
            ("id", _, > 0 and long id) => client => client.Id == id,
            ("maxage", _, > 0 and long seconds) => client => (node.Now.Monotonic - client.CreatedAt) / 1000 >= seconds,
            ("addr", _, _) => client => client.Link.Remote.ToString() == value,
            ("laddr", _, _) => client => client.Link.Local.ToString() == value,
            ("user", _, _) => client => client.UserName == value,
            ("type", "normal", _) => static client => !client.IsSubscribed,
            ("type", "pubsub", _) => static client => client.IsSubscribed,
            ("type", "master" or "primary" or "replica" or "slave", _) => static _ => false,
            _ => null,
        };
}
