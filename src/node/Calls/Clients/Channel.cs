using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Serving;

namespace Hexad.Calls;

/// <summary>
/// The calls of one client at one node, where it is a <see cref="ForwardedSession"/>. Each request gets one outcome, in order.
/// </summary>
internal sealed class Channel : IExchange
{
    private readonly ClientCalls _client;
    private readonly Outbound _connection;
    private readonly int _id;
    private readonly Queue<ForwardedCall> _sent = new();
    private ClientSettings? _settings;
    private FrameFlags _flags;
    private int _roomBytes = Frame.WindowBytes, _takenBytes, _endedCount;

    public Channel(ClientCalls client, Outbound connection, ClientName name)
    {
        (_client, _connection, _id, Node) = (client, connection, connection.Add(this), connection.Peer);
        connection.Write(new Frame(FrameKind.Open, _id), name.Write(connection.NewPayload()).Written);
    }

    public ClusterNode Node { get; }

    /// <summary>The number of calls without an outcome.</summary>
    public int Count => _sent.Count;

    /// <summary>Whether the client knows that it has written here.</summary>
    public bool HasWrites { get; set; }

    /// <summary>Whether enough bytes of replies have come to return them to the window.</summary>
    public bool OwesCredit => _takenBytes >= Frame.WindowBytes / 4;

    public void Begin(ForwardedCall call, bool isAsking)
    {
        if (!ReferenceEquals(call.Settings, _settings))
        {
            _settings = call.Settings;
            _connection.Write(new Frame(FrameKind.Settings, _id), _settings.Write(_connection.NewPayload()).Written);
        }

        _flags = (_sent.Count == 0 ? FrameFlags.Resumes : 0) | (isAsking ? FrameFlags.Asking : 0);
        if (call.Script is not null) _flags |= FrameFlags.OffersScript;
        if ((call.Traits & CallTraits.FollowsRedirect) != 0) _flags |= FrameFlags.Redirect;
        if ((call.Traits & CallTraits.AvoidsLocks) != 0) _flags |= FrameFlags.AvoidsLocks;
        if ((call.Traits & CallTraits.IgnoresDeclaredKeys) != 0) _flags |= FrameFlags.IgnoresDeclaredKeys;
        if ((call.Traits & CallTraits.IsPredicted) != 0) _flags |= FrameFlags.IsPredicted;
        call.Enter(CallStage.Sent);
        (call.Channel, call.SentBytes) = (this, 0);
        _sent.Enqueue(call);
        if (call.Unblocks is { } withError) Unblock(withError);
    }

    /// <summary>Sends as much of the last call as the window allows; true if that was all.</summary>
    public bool TryWrite(ForwardedCall call)
    {
        while (_roomBytes > 0)
        {
            ReadOnlySpan<byte> rest = call.Request.Bytes[call.SentBytes..];
            bool isLast = rest.Length <= Frame.MaxPayloadBytes;
            if (!isLast) rest = rest[..Frame.MaxPayloadBytes];
            _connection.Write(new Frame(FrameKind.Request, _id, isLast ? _flags : _flags | FrameFlags.More, (short)call.Slot), rest);
            call.SentBytes += rest.Length;
            _roomBytes -= rest.Length;
            if (isLast) return true;
        }

        return false;
    }

    public void GrantCredit()
    {
        _connection.Write(new Frame(FrameKind.Credit, _id), _takenBytes);
        _takenBytes = 0;
    }

    /// <summary>Ends the wait of the oldest call, and of no later one if that has ended meanwhile.</summary>
    public void Unblock(bool withError) =>
        _connection.Write(new Frame(FrameKind.Unblock, _id, withError ? FrameFlags.WithError : 0), _endedCount);

    public void Close(bool mayHaveMissedOutput)
    {
        _connection.Remove(_id);
        _connection.Write(new Frame(FrameKind.Close, _id, mayHaveMissedOutput ? FrameFlags.WithError : 0));
    }

    public bool Take(Frame frame, ReadOnlySpan<byte> payload)
    {
        switch (frame.Kind)
        {
            case FrameKind.Reply when _sent.Count > 0:
                _takenBytes += payload.Length;
                _client.Replied(frame.IsLast ? EndOldest() : _sent.Peek(), payload, frame.IsLast);
                break;
            case FrameKind.Refused when frame.Has(FrameFlags.Redirect):
                if (_sent.Count == 0 || (_sent.Peek().Traits & CallTraits.FollowsRedirect) == 0) return false;
                if (ScriptRedirect.Decode(Encoding.Latin1.GetString(payload)) is not { } redirect) return false;
                _client.Redirected(EndOldest(), redirect);
                break;
            case FrameKind.Refused or FrameKind.Skipped or FrameKind.Lost or FrameKind.Killed or FrameKind.Error when _sent.Count > 0:
                _client.EndedWithoutReply(EndOldest(), frame, payload);
                break;
            case FrameKind.Blocked:
                _client.Blocked();
                break;
            case FrameKind.Credit when BinaryPrimitives.TryReadInt32LittleEndian(payload, out int bytes):
                _roomBytes += bytes;
                break;
            case FrameKind.Close:
                _connection.Remove(_id);
                End(mayHaveRun: false, CallErrors.NotServing(Node));
                break;
            default:
                return false;
        }

        _client.Continue(OwesCredit);
        return true;
    }

    public void Lost(bool mayHaveRun, string error)
    {
        End(mayHaveRun, error);
        _client.Continue();
    }

    private void End(bool mayHaveRun, string error)
    {
        while (_sent.TryDequeue(out ForwardedCall? call)) _client.Lost(call, mayHaveRun && call.SentBytes == call.Request.Length, error);
        _client.Remove(this, error);
    }

    private ForwardedCall EndOldest()
    {
        _endedCount = unchecked(_endedCount + 1);
        return _sent.Dequeue();
    }
}
