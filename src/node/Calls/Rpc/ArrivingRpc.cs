using System;

namespace Hexad.Calls;

/// <summary>An RPC request of several frames. Its header has the length of its body, so each byte of that is copied once.</summary>
internal sealed class ArrivingRpc
{
    private const int MaxHeaderBytes = 2 * Frame.MaxPayloadBytes;

    private byte[] _header = [];
    private RpcMessage? _message;
    private int _bodyBytes;

    /// <summary>Null until it has come whole.</summary>
    public RpcMessage? Message => _bodyBytes == _message?.Body.Length ? _message : null;

    /// <summary>The memory of its body.</summary>
    public int Bytes => _message?.Body.Length ?? 0;

    /// <summary>Takes the next frame; false if the request is malformed.</summary>
    public bool Add(ReadOnlySpan<byte> payload)
    {
        if (_message is null)
        {
            _header = [.. _header, .. payload];
            if (RpcMessage.ReadHeader(_header, "", out int bodyAt, out int length) is not { } header)
                return _header.Length < MaxHeaderBytes;
            _message = header with { Body = GC.AllocateUninitializedArray<byte>(length) };
            payload = _header.AsSpan(bodyAt);
        }

        Span<byte> room = _message.Value.Body.AsSpan(_bodyBytes);
        _bodyBytes += payload.Length;
        return payload.TryCopyTo(room);
    }
}
