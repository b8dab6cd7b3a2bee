using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Up;

/// <summary>The hints for the present roles of the two sides of <c>up --standby</c>.</summary>
/// <param name="Program">The program as the user started it.</param>
/// <param name="First">The side that the table shows, which began as the source.</param>
/// <param name="Second">The side that began as the standby.</param>
/// <param name="DashboardUrl">The dashboard of the second side; null if it has none.</param>
public sealed record PairHints(string Program, LocalSide First, LocalSide Second, string? DashboardUrl)
{
    /// <summary>Whether the first side accepts writes, and has not been replaced.</summary>
    public bool IsFirstForWrites => First.IsWritable && !Second.HasReplaced(First);

    private string[] Dashboard => DashboardUrl is null ? [] : [$"Its dashboard:     {DashboardUrl}"];

    public IReadOnlyList<string> Lines()
    {
        if (First.IsWritable && Second.Follows)
            return [$"The standby:       {Client(Second)}", .. Dashboard, .. Switches(First.Entrance, Second.Entrance)];
        if (!Second.IsWritable || !First.Follows) return [$"The other side:    {Client(Second)}", .. Dashboard, .. Warning()];
        return
        [
            "The sides have switched: the nodes above are the standby, and refuse writes.",
            $"The source:        {Client(Second)}",
            .. Dashboard,
            $"Write a key:       {Client(Second)} set {Hints.SampleKey} world",
            $"The standby:       {Client(First)}",
            .. Switches(Second.Entrance, First.Entrance),
        ];
    }

    private string[] Switches(Endpoint source, Endpoint standby) =>
    [
        $"Its lag:           {Program} cli --cluster lag {standby}",
        $"Switch to it:      {Program} cli --cluster switch {source} {standby}",
        $"Switch back:       {Program} cli --cluster switch {standby} {source}",
    ];

    private IEnumerable<string> Warning()
    {
        bool areKnown = First.State is not null && Second.State is not null;
        yield return $"[WARNING] {(areKnown ? "Neither side follows the other: " : "")}{First.Role}, and {Second.Role}.";
        foreach ((LocalSide side, LocalSide other) in ((LocalSide, LocalSide)[])[(First, Second), (Second, First)])
        {
            string both = $"{side.Entrance} {other.Entrance}";
            if (side.IsWritable && other.HasReplaced(side))
            {
                yield return $"{other.Entrance} was promoted in place of {side.Entrance}. Keep all clients on one side.";
                // A side that was opened again looks like one that was never sealed.
                if (side.State == StandbyState.None)
                {
                    yield return $"If you opened {side.Entrance} again with promote after a failed switch, it has the newer data. Then do "
                        + $"not run the commands below, but make {other.Entrance} its standby.";
                }

                yield return $"Its lost writes:   {Program} cli --cluster lost {other.Entrance} {side.Entrance}";
                yield return $"Making {side.Entrance} the standby deletes all its data, including these writes.";
                yield return $"Make it follow:    {Program} cli --cluster standby {both} --cluster-replace";
            }
            else if (side.IsSealed)
            {
                yield return $"Finish the switch: {Program} cli --cluster switch {both}";
            }
            else if (side is { IsWritable: false, State: not null })
            {
                yield return $"See what helps:    {Program} cli --cluster lag {side.Entrance}";
            }
        }
    }

    private string Client(LocalSide side) => $"{Program} cli -h {side.Entrance.Host} -p {side.Entrance.Port}";
}
