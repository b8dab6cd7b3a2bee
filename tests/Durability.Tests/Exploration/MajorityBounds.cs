using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>How a <see cref="MajorityWorld"/> begins, and how much may happen in it.</summary>
/// <param name="Members">Nodes with data.</param>
/// <param name="InSync">How many of them are in the first set.</param>
/// <param name="Witnesses">Nodes without data. The last three nodes are the first voters.</param>
/// <param name="All">Whether all members commit at first.</param>
/// <param name="Lifts">Whether a primary may lift the fence. One of a release before 0.8.0 does so at once.</param>
/// <param name="Leases">Whether reads are checked. Otherwise no time is modelled.</param>
/// <param name="Terms">How often a member stands. The last term only begins.</param>
/// <param name="Writes">Writes of clients.</param>
/// <param name="Changes">Changes of the set or the quorum, releases, and switching off.</param>
/// <param name="Voters">Changes of the voters.</param>
/// <param name="Crashes">Restarts that lose any part of what is not synced.</param>
/// <param name="Tears">Restarts that also lose the last synced entry. The promises hold for one.</param>
/// <param name="Losses">Destroyed disks.</param>
/// <param name="Late">Confirmations that stay in the network.</param>
/// <param name="Takeovers">Takeovers. Each ends the promises of the terms before it.</param>
/// <param name="Moves">Slot moves, to or from the shard; one at most.</param>
/// <param name="Handovers">Handovers in which the primary waives its lease. Each may be cancelled.</param>
/// <param name="Floor">Whether the floor is in force at first.</param>
/// <param name="Doubts">Whether each crash cuts off an end that was not synced, and a candidate may stop waiting for a third.</param>
internal sealed record MajorityBounds(int Members, int InSync, int Witnesses, bool All, bool Lifts, bool Leases,
    int Terms, int Writes, int Changes, int Voters, int Crashes, int Tears, int Losses, int Late, int Takeovers, int Moves, int Handovers,
    bool Floor, bool Doubts)
{
    /// <summary>Parses a text such as <c>terms=2 writes leases</c>. A name alone means 1.</summary>
    public static MajorityBounds Parse(string text)
    {
        Dictionary<string, int> given = text.Split(' ').Select(static field => field.Split('=')).ToDictionary(
            static field => field[0], static field => field is [_, var count] ? int.Parse(count, CultureInfo.InvariantCulture) : 1);
        int Take(string name, int usual = 0) => given.Remove(name, out int count) ? count : usual;
        int members = Take("members", 3);
        var bounds = new MajorityBounds(members, Take("in-sync", members), Take("witnesses"), Take("all") > 0, Take("lifts") > 0,
            Take("leases") > 0, Take("terms"), Take("writes"), Take("changes"), Take("voters"), Take("crashes"), Take("tears"),
            Take("losses"), Take("late"), Take("takeovers"), Take("moves"), Take("handovers"), Take("floor") > 0, Take("doubts") > 0);
        return given.Count == 0 ? bounds : throw new FormatException($"Unknown bound: {given.Keys.First()}");
    }
}
