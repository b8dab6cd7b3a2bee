// The handshake of a replica with its primary:
//
//   replica ──▶ PING                                           ◀── +PONG, or an error that requests AUTH
//   replica ──▶ [AUTH …]  REPLCONF listening-port …  [REPLCONF ip-address …]
//               REPLCONF capa eof capa psync2 capa hexad capa spool=… [capa node=…] [capa member=…]  [HELLO 2]  REPLCONF version …
//                                                              ◀── one reply for each; AUTH, WRONGNODE and WRONGGROUPS can be fatal
//   replica ──▶ PSYNC id offset                                ◀── +CONTINUE [id] | +FULLRESYNC id offset | error
//
// A member of a durable shard accepts CONTINUE and FULLRESYNC only with "admitted" at the end of the line.
//
// If the primary does not support PSYNC, the replica sends SYNC. If it is only unable to synchronize at the moment (it is loading its
// data, or has lost its own primary), the replica tries again later.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Resp;

namespace Hexad.Replication;

/// <summary>What the replica sends in the handshake.</summary>
/// <param name="User">For AUTH; empty: the default user.</param>
/// <param name="Password">For AUTH; empty: AUTH is not sent.</param>
/// <param name="Port">The client port of the replica, as it is announced.</param>
/// <param name="AnnouncedAddress">The option <c>replica-announce-ip</c>; may be empty.</param>
/// <param name="History">The history that the data of the replica belongs to, or none.</param>
/// <param name="Next">The offset of the first missing byte of this history.</param>
/// <param name="SpoolBytes">
/// How many bytes of the stream the replica accepts before it has the whole snapshot. Only Hexad primaries send them; other servers ignore
/// capabilities that they do not know.
/// </param>
/// <param name="Node">
/// The id that the primary has in the cluster, or empty. Its address may lead to another node by now, whose data would replace that of the
/// replica. Only Hexad nodes check it.
/// </param>
/// <param name="Failover">Whether the primary must become a replica of this node (FAILOVER).</param>
public readonly record struct Introduction(
    string User, string Password, int Port, string AnnouncedAddress, ReplicationId History, ReplicationOffset Next, long SpoolBytes,
    string Node, bool Failover)
{
    /// <summary>Who the replica is in a durable shard; null if it is no member of one.</summary>
    public MemberClaim? Claim { get; init; }

    /// <summary>The names of the features that the replica can read, with commas.</summary>
    public string? Features { get; init; }

    /// <summary>The digest of its key groups; null if its keys have no slots.</summary>
    public string? KeyGroups { get; init; }

    /// <summary>Whether the replica asks for the <see cref="ServerIdentity"/> of the primary.</summary>
    public bool AsksIdentity { get; init; }
}

/// <summary>The state of the handshake after a reply.</summary>
public enum HandshakeOutcome
{
    /// <summary>The next reply is needed.</summary>
    More,

    /// <summary>Partial resynchronization: the stream continues at the offset of the replica.</summary>
    Continues,

    /// <summary>Full resynchronization: a snapshot follows.</summary>
    SendsSnapshot,

    /// <summary>The primary cannot synchronize at the moment.</summary>
    TryLater,

    /// <summary>
    /// It has failed; see <see cref="Handshake.Fault"/>. The replica connects again later, since the cause may be gone then.
    /// </summary>
    Failed,
}

/// <summary>A handshake over one connection.</summary>
public sealed class Handshake(Introduction introduction)
{
    private const int MaxLineLength = 4096;
    private const string WrongNode = "-WRONGNODE", WrongGroups = "-WRONGGROUPS";

    // The first version of Valkey that replicates hash fields with their expiration times. Valkey primaries go by it; Redis ignores it.
    private const string ReadsLike = "9.0.0";
    private readonly Queue<Step> _awaited = new();
    private readonly byte[] _line = new byte[MaxLineLength];
    private readonly CommandEncoder _encoder = new();
    private readonly List<byte> _toSend = [];
    private int _lineLength;
    private bool _sentSync;

    private enum Step
    {
        Ping, Auth, Port, Address, Capabilities, Hello, Version, Psync,
    }

    /// <summary>The history of the primary; none if it has not sent its id, as old servers do.</summary>
    public ReplicationId History { get; private set; }

    /// <summary>After <see cref="HandshakeOutcome.SendsSnapshot"/>: the replication offset of the snapshot.</summary>
    public ReplicationOffset Offset { get; private set; }

    /// <summary>The same: see <see cref="MemberClaim.Began"/>. Its term is none if the primary has not sent it.</summary>
    public Position Began { get; private set; }

    /// <summary>The same for <see cref="MemberClaim.BeganAtCut"/>.</summary>
    public Position BeganAtCut { get; private set; }

    /// <summary>Whether the replica had to use SYNC: then there are no offsets and no acknowledgements.</summary>
    public bool UsesSync => _sentSync;

    /// <summary>Whether the replica has asked as a member of a durable shard.</summary>
    public bool IsOfMember => introduction.Claim is not null;

    /// <summary>What the primary has said about itself.</summary>
    public ServerIdentity Identity { get; } = new();

    /// <summary>Whether the primary has accepted REPLCONF version, as Valkey and Hexad do.</summary>
    public bool TakesVersion { get; private set; }

    /// <summary>Why it failed, or must be tried later; for the log.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>Errors that did not stop the handshake; for the log.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Starts the handshake after the connection has been opened.</summary>
    public void Begin() => Send(Step.Ping, "PING");

    /// <summary>Removes and returns the bytes to send.</summary>
    public byte[] TakeOutput()
    {
        byte[] bytes = [.. _toSend];
        _toSend.Clear();
        return bytes;
    }

    /// <summary>Processes bytes from the primary. <paramref name="used"/> is the number of them that belonged to the handshake.</summary>
    public HandshakeOutcome Receive(ReadOnlySpan<byte> bytes, out int used)
    {
        for (used = 0; used < bytes.Length;)
        {
            byte b = bytes[used++];
            if (_awaited.TryPeek(out Step next) && next == Step.Hello)
            {
                Identity.Take(b);
                if (Identity.IsMalformed) return Fail("MASTER sent an invalid reply to HELLO");
                if (Identity.IsComplete) _awaited.Dequeue();
                continue;
            }

            if (b != '\n')
            {
                if (_lineLength == MaxLineLength) return Fail("MASTER sent a reply that is too long");
                _line[_lineLength++] = b;
                continue;
            }

            string line = Encoding.Latin1.GetString(_line, 0, _lineLength).TrimEnd('\r');
            _lineLength = 0;
            // Before its reply to PSYNC, a busy primary sends empty lines to keep the connection alive.
            if (line.Length == 0) continue;
            HandshakeOutcome outcome = Reply(TlsRefusal.AsReply(line));
            if (outcome != HandshakeOutcome.More) return outcome;
        }

        return HandshakeOutcome.More;
    }

    private HandshakeOutcome Reply(string line)
    {
        if (!_awaited.TryDequeue(out Step step)) return Fail($"MASTER sent an unexpected reply: {line}");
        bool isError = line[0] == '-';
        switch (step)
        {
            case Step.Ping:
                return PingReplied(line, isError);
            case Step.Auth:
                return isError ? Fail($"Unable to AUTH to MASTER: {line}") : HandshakeOutcome.More;
            case Step.Port:
                return WarnOnError(isError, "listening-port", line);
            case Step.Address:
                return WarnOnError(isError, "ip-address", line);
            case Step.Version:
                // Servers before 7.2 return an error, which does no harm.
                TakesVersion = !isError;
                RequestStream();
                return HandshakeOutcome.More;
            case Step.Capabilities when line.StartsWith(WrongGroups, StringComparison.Ordinal):
                return Fail($"The master places keys differently: {line}");
            case Step.Capabilities:
                return line.StartsWith(WrongNode, StringComparison.Ordinal)
                    ? Fail($"The address of the master leads to another node: {line}") : WarnOnError(isError, "capa", line);
            default:
                return PsyncReplied(line, isError);
        }
    }

    // After an error of a server that requires AUTH (old servers use the third), or that cannot write to its disk: then a replica is needed
    // most.
    private static bool MayGoOn(string error) =>
        error.StartsWith("-NOAUTH", StringComparison.Ordinal) || error.StartsWith("-NOPERM", StringComparison.Ordinal)
        || ForeignText.ErrorOf(error) == KnownError.NotPermitted
        || error.StartsWith("-MISCONF", StringComparison.Ordinal);

    private HandshakeOutcome PingReplied(string line, bool isError)
    {
        if (isError && !MayGoOn(line)) return Fail($"Error reply to PING from master: '{line}'");
        if (line.StartsWith("-NOAUTH", StringComparison.Ordinal) && introduction.Password.Length == 0)
            return Fail($"MASTER requires a password: set masterauth on this replica ({line})");
        if (introduction.Password.Length > 0)
        {
            if (introduction.User.Length > 0) Send(Step.Auth, "AUTH", introduction.User, introduction.Password);
            else Send(Step.Auth, "AUTH", introduction.Password);
        }

        Send(Step.Port, "REPLCONF", "listening-port", introduction.Port.ToString());
        if (introduction.AnnouncedAddress.Length > 0) Send(Step.Address, "REPLCONF", "ip-address", introduction.AnnouncedAddress);
        string[] capabilities = ["REPLCONF", "capa", "eof", "capa", "psync2", "capa", "hexad", "capa", $"spool={introduction.SpoolBytes}"];
        if (introduction.Node.Length > 0) capabilities = [.. capabilities, "capa", $"node={introduction.Node}"];
        if (introduction.Claim is { } claim) capabilities = [.. capabilities, "capa", $"member={claim}"];
        if (introduction.Features is { } features)
            capabilities = [.. capabilities, "capa", $"features={features}", "capa", "original-names"];
        if (introduction.KeyGroups is { } groups) capabilities = [.. capabilities, "capa", $"groups={groups}"];
        Send(Step.Capabilities, capabilities);
        if (introduction.AsksIdentity) Send(Step.Hello, "HELLO", "2");
        Send(Step.Version, "REPLCONF", "version", ReadsLike);
        return HandshakeOutcome.More;
    }

    private void RequestStream()
    {
        string id = introduction.History.IsNone ? "?" : introduction.History.ToString();
        string next = introduction.History.IsNone ? "-1" : introduction.Next.ToString();
        if (introduction.Failover) Send(Step.Psync, "PSYNC", id, next, "FAILOVER");
        else Send(Step.Psync, "PSYNC", id, next);
    }

    private HandshakeOutcome PsyncReplied(string line, bool isError)
    {
        string[] arguments = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (IsOfMember && (isError || arguments is not [.., MemberClaim.Admitted]))
        {
            Fault = $"Master has not admitted this member of a durable shard: {line}";
            return HandshakeOutcome.TryLater;
        }

        if (arguments[0] == "+CONTINUE")
        {
            if (arguments.Length > 1)
            {
                if (!HexId.TryParse(arguments[1], out HexId id)) return Fail($"MASTER sent an invalid replication ID: {line}");
                History = new ReplicationId(id);
            }

            return HandshakeOutcome.Continues;
        }

        if (arguments[0] == "+FULLRESYNC")
        {
            if (arguments.Length < 3 || !HexId.TryParse(arguments[1], out HexId id)
                || !long.TryParse(arguments[2], out long offset) || offset < 0)
                return Fail("Master replied with wrong +FULLRESYNC syntax.");
            History = new ReplicationId(id);
            Offset = new ReplicationOffset(offset);
            if (arguments is [_, _, _, var text, ..] && text.StartsWith(MemberClaim.Began, StringComparison.Ordinal)
                && Position.TryParse(text[MemberClaim.Began.Length..], out Position began)) Began = began;
            if (arguments is [_, _, _, _, var word, ..] && word.StartsWith(MemberClaim.BeganAtCut, StringComparison.Ordinal)
                && Position.TryParse(word[MemberClaim.BeganAtCut.Length..], out Position cut)) BeganAtCut = cut;
            return HandshakeOutcome.SendsSnapshot;
        }

        if (line.StartsWith("-NOMASTERLINK", StringComparison.Ordinal) || line.StartsWith("-LOADING", StringComparison.Ordinal))
        {
            Fault = $"Master is currently unable to PSYNC but should be in the future: {line}";
            return HandshakeOutcome.TryLater;
        }

        if (!isError || introduction.Failover) return Fail($"Unexpected reply to PSYNC from master: {line}");
        Warnings.Add($"Master does not support PSYNC or is in error state (reply: {line})");
        _sentSync = true;
        _toSend.AddRange("SYNC\r\n"u8);
        return HandshakeOutcome.SendsSnapshot;
    }

    private HandshakeOutcome WarnOnError(bool isError, string what, string line)
    {
        if (isError) Warnings.Add($"(Non critical) Master does not understand REPLCONF {what}: {line}");
        return HandshakeOutcome.More;
    }

    private void Send(Step step, params ReadOnlySpan<string> arguments)
    {
        _awaited.Enqueue(step);
        _encoder.Clear();
        _encoder.Begin(arguments.Length);
        foreach (string argument in arguments) _encoder.Add(LosslessUtf8.GetBytes(argument));
        _toSend.AddRange(_encoder.Bytes);
    }

    private HandshakeOutcome Fail(string why)
    {
        Fault = why;
        return HandshakeOutcome.Failed;
    }
}
