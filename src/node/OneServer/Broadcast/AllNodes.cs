using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.OneServer;

/// <summary>The commands about what each node has for itself: options, users, cached scripts, files.</summary>
internal sealed class AllNodes(BroadcastRunner runner)
{
    private const int MaxNamedNodes = 8, ScriptPatienceMs = 3_000;

    private static readonly string[] ownOptions =
    [
        "port", "bind", "bind-source-addr", "dir", "dbfilename", "cluster-machine", "cluster-scale-order", "availability-zone",
        "primary-port-plain",
    ];

    private CallsModule Calls => runner.Calls;

    /// <summary>Replies as the first node has, if all have succeeded or none has. Otherwise the error names those that have not.</summary>
    public static void Conclude(BroadcastCommand broadcast, RpcResponse[] responses)
    {
        RpcResponse[] failed = Array.FindAll(responses, static response => ErrorOf(response) is not null);
        if (responses.Length == 0) broadcast.Fail("CLUSTERDOWN Hash slot not served");
        else if (failed.Length == 0 || failed.Length == responses.Length) broadcast.Relay(responses[0]);
        else
        {
            broadcast.Fail($"ERR Only {responses.Length - failed.Length} of {responses.Length} nodes have confirmed this command. "
                + "It stays in effect on those. "
                + string.Join("; ", failed.Take(MaxNamedNodes).Select(static one => $"{CallErrors.NameOf(one.Node!)}: {ErrorOf(one)}")));
        }
    }

    /// <summary>The first option in CONFIG SET that says where one node is, or where its files are.</summary>
    public static string? OwnOptionIn(BroadcastCommand broadcast) => Enumerable.Range(1, (broadcast.Words.Length - 2) / 2)
        .Select(i => NodeOptions.Find(broadcast.Word(2 * i))?.Name)
        .FirstOrDefault(static name => name is not null && (ownOptions.Contains(name) || name.Split('-') is [.., "port" or "file" or "dir"]
            || name.Contains("-announce-", StringComparison.Ordinal)));

    public void SetOptions(BroadcastCommand broadcast)
    {
        Dictionary<OptionId, string> values = [];
        for (int i = 2; i + 1 < broadcast.Words.Length; i += 2)
            if (NodeOptions.Find(broadcast.Word(i)) is { } option) values[option.Id] = LosslessUtf8.GetString(broadcast.Words[i + 1]);
        if (OwnOptionIn(broadcast) is { } name) broadcast.Fail(PortErrors.OwnOption(name));
        else if (Calls.SharesSettings && values.Keys.Any(static id => NodeOptions.Rows[(int)id].ChangesSharedSettings)) Here(broadcast);
        else if (Calls.Access.LocksOut(values)) broadcast.Fail(PortErrors.LocksNodesOut);
        else Change(broadcast);
    }

    /// <summary>This node runs it first: what it refuses changes no other.</summary>
    public void Change(BroadcastCommand broadcast) => HereAndThere(broadcast, timeoutMs: 0, responses => Conclude(broadcast, responses));

    /// <summary>The same for ACL SETUSER, DELUSER and their like.</summary>
    public void ChangeNode(BroadcastCommand broadcast)
    {
        string[] arguments = [.. broadcast.Words.Skip(2).Select(static word => Encoding.Latin1.GetString(word))];
        bool locksOut = broadcast.Word(1) == "setuser" ? Calls.Access.LocksOut(arguments[0], arguments[1..])
            : broadcast.Word(1) == "deluser" && Calls.Access.LocksOut(arguments.ToHashSet());
        if (Calls.SharesSettings && broadcast.Word(1) is "setuser" or "deluser" or "load") Here(broadcast);
        else if (locksOut) broadcast.Fail(PortErrors.LocksNodesOut);
        else Change(broadcast);
    }

    /// <summary>SCRIPT LOAD and FLUSH. A node that misses one has a cache that differs, which NOSCRIPT mends.</summary>
    public void ChangeScripts(BroadcastCommand broadcast) =>
        HereAndThere(broadcast, ScriptPatienceMs, responses => broadcast.Relay(responses[0]));

    /// <summary>SAVE, DEBUG RELOAD and their like.</summary>
    public void OnPrimaries(BroadcastCommand broadcast) => runner.AskEach(runner.Members.Where(static node => node.ServesSlots),
        broadcast.For(BroadcastRunner.OnNode, isRepeatable: true) with { TimeoutMs = int.MaxValue },
        responses => Conclude(broadcast, responses));

    /// <summary>All data has been saved when the primary with the oldest dump has.</summary>
    public void LastSave(BroadcastCommand broadcast) => Calls.RequestFromAllSlots(
        broadcast.For(BroadcastRunner.OnNode, isRepeatable: true) with { AllowsMoving = true }, responses =>
        {
            if (!broadcast.FailsWith(responses))
                broadcast.Relay(responses.Parts.MinBy(static part => new RespReader(part.Body).Number())!);
        });

    public void OnAll(BroadcastCommand broadcast) => runner.AskEach(runner.Members,
        broadcast.For(BroadcastRunner.OnNode, isRepeatable: true), responses => Conclude(broadcast, responses));

    /// <summary>SCRIPT KILL and FUNCTION KILL. The reply is that of a node with a script, and of one that goes on before all.</summary>
    public void Kill(BroadcastCommand broadcast) => runner.AskEach(runner.Members.Where(static node => node.IsMyself || node.ServesSlots),
        broadcast.For(BroadcastRunner.OnBusyNode, isRepeatable: true), responses => broadcast.Relay(responses.MinBy(static response =>
            response.Body.AsSpan().StartsWith("-NOTBUSY"u8) ? 3
            : response.Error is not null ? 2 : BroadcastCommand.IsError(response.Body) ? 0 : 1)!));

    /// <summary>The subcommands of DEBUG that look at one key.</summary>
    public void DebugKey(BroadcastCommand broadcast) => AskOwner(broadcast, broadcast.Relay);

    public void DigestValues(BroadcastCommand broadcast) => BroadcastRunner.Gather(broadcast.Words[2..],
        (key, answered) => AskOwner(broadcast with { Words = [broadcast.Words[0], broadcast.Words[1], key] }, answered), responses =>
        {
            if (responses.Any(broadcast.FailsWith)) return;
            broadcast.Done([.. BroadcastCommand.Ascii($"*{responses.Length}\r\n"),
                .. responses.SelectMany(static one => one.Body.Skip("*1\r\n".Length))]);
        });

    /// <summary>The digests of the shards, joined by XOR.</summary>
    public void Digest(BroadcastCommand broadcast) =>
        Calls.RequestFromAllSlots(broadcast.For(BroadcastRunner.OnData, isRepeatable: true), responses =>
        {
            if (broadcast.FailsWith(responses)) return;
            byte[] sum = new byte[SHA1.HashSizeInBytes], own = new byte[SHA1.HashSizeInBytes];
            foreach (RpcResponse part in responses.Parts.DistinctBy(static part => part.Node))
            {
                _ = Convert.FromHexString(new RespReader(part.Body).Text(), own, out _, out int length);
                for (int i = 0; i < length; i++) sum[i] ^= own[i];
            }

            broadcast.Done(BroadcastCommand.Ascii($"+{Convert.ToHexStringLower(sum)}\r\n"));
        });

    private static string? ErrorOf(RpcResponse response) =>
        response.Error ?? (BroadcastCommand.IsError(response.Body) ? Encoding.UTF8.GetString(new RespReader(response.Body).Text()) : null);

    private void AskOwner(BroadcastCommand broadcast, Action<RpcResponse> done) =>
        Calls.RequestFromSlot(Calls.KeySlots.Of(broadcast.Words[2]).Value,
            broadcast.For(BroadcastRunner.OnData, isRepeatable: true), done);

    // One node changes the shared settings for all, within time limits of its own.
    private void Here(BroadcastCommand broadcast) => Calls.RequestFromNode(
        Calls.Myself, broadcast.For(BroadcastRunner.OnNode, isRepeatable: true) with { TimeoutMs = int.MaxValue }, broadcast.Relay);

    private void HereAndThere(BroadcastCommand broadcast, int timeoutMs, Action<RpcResponse[]> done)
    {
        RpcRequest request = broadcast.For(BroadcastRunner.OnNode, isRepeatable: true);
        Calls.RequestFromNode(Calls.Myself, request, own =>
        {
            if (broadcast.FailsWith(own)) return;
            runner.AskEach(runner.Members.Where(node => !node.IsMyself && (timeoutMs == 0 || !node.IsFailed)),
                request with { TimeoutMs = timeoutMs }, others => done([own, .. others]));
        });
    }
}
