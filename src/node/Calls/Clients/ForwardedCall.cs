using System;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>What the order and the retries of a client's call depend on.</summary>
[Flags]
public enum CallTraits
{
    None = 0,

    /// <summary>It must not run twice.</summary>
    Writes = 1,

    /// <summary>Among such calls, only those of one slot keep their order. Not for a call that may block.</summary>
    Unordered = 2,

    /// <summary>The node makes it on its own behalf, so it runs without the client's user.</summary>
    NeedsNoRights = 4,

    /// <summary>It is a script that may end with <see cref="ICallReceiver.Redirected"/>.</summary>
    FollowsRedirect = 8,

    /// <summary>That may also happen because a lock in its slot is stuck.</summary>
    AvoidsLocks = 16,

    /// <summary>It is a script that runs in the slot to which it is sent.</summary>
    IgnoresDeclaredKeys = 32,

    /// <summary>It is redirected with <see cref="ClientCalls.KeysSplit"/> if new key groups give its keys several slots.</summary>
    FollowsSplit = 64,

    /// <summary>It has a script that has failed halfway before. The owner redirects it, unless a dry run stays in its slot.</summary>
    IsPredicted = 128,
}

/// <summary>The first two arguments of the EVAL that replaces an EVALSHA at a node without the script.</summary>
public readonly record struct ScriptSource(byte[] Command, byte[] Source);

/// <summary>Gets the outcomes of a client's calls, in the order in which they were sent, and never inside a command or a script.</summary>
public interface ICallReceiver
{
    /// <summary>A part of a reply, which has passed the commit point of its node.</summary>
    void Replied(object? tag, ReadOnlySpan<byte> part, bool isLast);

    /// <summary>A call has no reply, or no more of it. After <see cref="CallFault.Unknown"/> the client has to be closed.</summary>
    void Failed(object? tag, CallFault fault, string error);

    /// <summary>
    /// The oldest call has to start again. Later calls wait for <see cref="ClientCalls.ResendRedirected"/> or
    /// <see cref="ClientCalls.EndRedirected"/>.
    /// </summary>
    void Redirected(object? tag, ReadOnlySpan<byte> request, ScriptRedirect redirect) =>
        Invariant.Unreachable("only a call that follows redirects gets one");

    /// <summary>A call waits at its node, for a key or for replicas.</summary>
    void Blocked();

    /// <summary>The client's session at a node has ended, and with it what it has watched.</summary>
    void StateLost(ClusterNode node);
}

/// <summary>A sent call becomes unsent again if it has to be repeated. An unsent one ends if it fails.</summary>
internal enum CallStage : byte
{
    Unsent,
    Sent,

    /// <summary>The receiver decides what becomes of it.</summary>
    Redirected,
    Ended,
}

/// <summary>A call of a client, from its request to the delivery of its outcome. The objects are used again.</summary>
internal sealed class ForwardedCall
{
    private const int KeptBytes = 16 * 1024;

    public readonly CommandEncoder Request = new() { GrowsInPlace = true };
    public ForwardedCall? Next;
    public ClientSettings Settings = null!;
    public object? Tag;
    public CallTraits Traits;
    public int Slot;

    /// <summary>The key groups by which its keys have one slot.</summary>
    public KeyGroups? Groups;

    /// <summary>Its place among all calls of its client.</summary>
    public long Number;

    /// <summary>The node that it is addressed to, in place of a slot.</summary>
    public ClusterNode? Target;

    /// <summary>The script that its request names and does not contain, if this node has it.</summary>
    public ScriptSource? Script;

    /// <summary>The request before that script was put into it, or null.</summary>
    public byte[]? OriginalRequest;

    /// <summary>The redirect that the receiver has yet to get.</summary>
    public ScriptRedirect? Redirect;

    /// <summary>Where ASK has sent it, for its next attempt.</summary>
    public ClusterNode? Importer;

    /// <summary>That of its last attempt.</summary>
    public Channel? Channel;
    public int SentBytes;

    /// <summary>What has come of its reply while an earlier call had none.</summary>
    public CommandEncoder? Reply;

    /// <summary>Whether the receiver has got a part of its reply.</summary>
    public bool IsPartlyDelivered;

    /// <summary>Whether it is a read that was on its way when its channel failed.</summary>
    public bool WasLost;

    /// <summary>Null, or whether its wait for a key has to end with an error.</summary>
    public bool? Unblocks;
    public CallFault Fault;
    public string? Error;

    public CallStage Stage { get; private set; }

    public void Enter(CallStage stage)
    {
        Invariant.That(Stage != CallStage.Ended && stage != Stage);
        Stage = stage;
    }

    /// <summary>Puts the source of its script into its request. Returns the number of bytes by which that has grown.</summary>
    public int IncludeScript()
    {
        if (Script is not { } script) return 0;
        byte[] before = Request.Bytes.ToArray();
        var reader = new RespReader(before);
        Request.Clear();
        Request.Begin((int)reader.Number());
        reader.Text();
        reader.Text();
        Request.Add(script.Command);
        Request.Add(script.Source);
        Request.AddEncoded(reader.Rest);
        (Script, OriginalRequest) = (null, before);
        return Request.Length - before.Length;
    }

    /// <summary>Prepares it for another call; false if it has too much memory to be kept.</summary>
    public bool Reset()
    {
        bool isSmall = Request.Length <= KeptBytes;
        Request.Clear();
        DropReply();
        (Next, Tag, Target, Importer, Channel, Error, Script) = (null, null, null, null, null, null, null);
        (Stage, Fault, IsPartlyDelivered, WasLost, Unblocks) = (CallStage.Unsent, CallFault.None, false, false, null);
        (OriginalRequest, Redirect) = (null, null);
        return isSmall;
    }

    public void DropReply()
    {
        bool isLong = Reply is { Length: > KeptBytes };
        Reply?.Clear();
        if (isLong) Reply = null;
    }
}
