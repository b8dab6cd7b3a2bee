using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// The way out for packets, and the gate on it: what is sent after a change that must survive a crash (a vote, an own
/// epoch) waits until nodes.conf with that change is on disk. Everything after it waits too, so order is kept, and no
/// packet can tell of a state that a crash could take back.
/// </summary>
internal sealed class Outbox(ClusterState state)
{
    private const int FewestToSift = 1024;

    private readonly Queue<(long Link, byte[] Packet, long Version)> _held = new();
    private int _siftAt = FewestToSift;

    /// <summary>How many packets of each type were sent.</summary>
    public long[] Sent { get; } = new long[PacketTypes.Count];

    /// <summary>The version that the config has, or will have when the step ends.</summary>
    public long Version { get; private set; }

    /// <summary>The newest version that is in place.</summary>
    public long SavedVersion { get; private set; }

    /// <summary>The newest version with a change that must survive a crash.</summary>
    public long SyncVersion { get; private set; }

    /// <summary>Sends on a link, if it stands; held back while something has to reach the disk first.</summary>
    public void Send(ClusterLink? link, PacketType type, byte[] packet)
    {
        if (link is not { Up: true }) return;
        Sent[(int)type]++;
        long needed = state.SyncDue ? Version + 1 : SyncVersion;
        if (!state.Rules.WaitsForDisk(type) || (needed <= SavedVersion && _held.Count == 0)) state.Effects.Send(link.Id, packet);
        else Hold(link.Id, packet, needed);
    }

    /// <summary>Sends a packet that follows from nothing in nodes.conf, ahead of those that are held back.</summary>
    public void SendAtOnce(ClusterLink link, PacketType type, byte[] packet)
    {
        Sent[(int)type]++;
        state.Effects.Send(link.Id, packet);
    }

    // The disk may be full for hours. Peers that hear nothing give up their links; what waits for those must not pile up.
    private void Hold(long link, byte[] packet, long needed)
    {
        _held.Enqueue((link, packet, needed));
        if (_held.Count < _siftAt) return;
        for (int left = _held.Count; left > 0; left--)
        {
            var next = _held.Dequeue();
            if (state.Links.Find(next.Link) is { Up: true }) _held.Enqueue(next);
        }

        _siftAt = Math.Max(FewestToSift, _held.Count * 2);
    }

    /// <summary>The end of a step: the config goes to the disk if anything in it changed.</summary>
    public void SaveIfDue()
    {
        if (!state.SaveDue) return;
        Version++;
        if (state.SyncDue) SyncVersion = Version;
        bool isUrgent = state.IsSaveUrgent;
        state.SaveDone();
        state.Effects.SaveConfig(Version, isUrgent);
    }

    /// <summary>The config of this version, and so of all before it, is in place and on disk.</summary>
    public void Saved(long version)
    {
        SavedVersion = Math.Max(SavedVersion, version);
        while (_held.TryPeek(out var next) && next.Version <= SavedVersion)
        {
            _held.Dequeue();
            if (state.Links.Find(next.Link) is { Up: true }) state.Effects.Send(next.Link, next.Packet);
        }
    }
}
