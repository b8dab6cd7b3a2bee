using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;

namespace Hexad.Simulator.Virtual;

/// <summary>Bus messages that a process has sent, of which a new link may first bring a copy.</summary>
internal sealed class OldMessages(World world)
{
    private readonly Dictionary<Endpoint, (string? To, byte[] Message)> _sentBefore = [];

    /// <summary>Keeps one message in eight of those for each peer.</summary>
    public void Remember(Socket socket, ReadOnlySpan<byte> message)
    {
        if (world.Network.DuplicatePermille > 0 && (world.ChanceOfNetwork.Next() & 7) == 0)
            _sentBefore[socket.Remote] = (NameOfPeer(socket), message.ToArray());
    }

    /// <summary>
    /// On a new link, sometimes, first comes again what the peer had on an older one: whole, as nodes cannot know what arrived.
    /// </summary>
    public void Repeat(Socket socket)
    {
        if (!_sentBefore.TryGetValue(socket.Remote, out (string? To, byte[] Message) old) || old.To != NameOfPeer(socket)
            || world.ChanceOfNetwork.Below(1000) >= world.Network.DuplicatePermille) return;
        if (socket.Room < old.Message.Length) return;
        socket.Send(old.Message);
        world.Counters.Count(Counter.DuplicatedMessages);
    }

    private static string? NameOfPeer(Socket socket) => (socket.Peer?.Owner as Process)?.Name;
}
