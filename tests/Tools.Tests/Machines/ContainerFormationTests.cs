using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Containers start in any order, through partitions and lost volumes. No cluster may form while a volume has another.</summary>
[Trait("length", "long")]
public sealed class ContainerFormationTests
{
    private const int Size = 3, StartsPerRun = 25;

    public static TheoryData<ulong> ManySeeds => [.. Enumerable.Range(2, 1000 / StartsPerRun).Select(static seed => (ulong)seed)];

    [Fact]
    public void No_second_cluster_forms() => Assert.False(FormsSecondCluster(seed: 1, ignoresSilence: false));

    [Theory, MemberData(nameof(ManySeeds)), Trait("stage", "soak")]
    public void No_second_cluster_forms_in_a_thousand_starts(ulong seed) => Assert.False(FormsSecondCluster(seed, ignoresSilence: false));

    [Fact]
    public void One_forms_if_the_first_container_leaves_out_silent_peers() =>
        Assert.Contains((ulong[])[1, 2, 3], static seed => FormsSecondCluster(seed, ignoresSilence: true));

    private static bool FormsSecondCluster(ulong seed, bool ignoresSilence)
    {
        bool hasSecond = false;
        SimulatedMachines.Play(machines =>
        {
            var (pods, dice) = (new SimulatedContainers(machines, Size), new Dice(seed));
            machines.World.Journal += (_, text) => hasSecond |= text.Contains("forms a new cluster") && ClustersOf(pods).Count > 1;
            for (int start = 0; start < StartsPerRun && !hasSecond; start++)
            {
                int ordinal = start < Size ? (start + (int)seed) % Size : dice.Of(0, 0, 1, 2);
                Restart(pods, dice, ordinal);
                int[] unreachable = [.. Enumerable.Range(0, Size).Where(other => other != ordinal && dice.OneIn(3))];
                Cut(pods, ordinal, unreachable, by: 1);
                if (ignoresSilence && ordinal == 0) ListOnly(pods, Enumerable.Range(0, Size).Except(unreachable));
                Ambient.Sleep(dice.Of(50, 300, 1000, 3000, 8000));
                Cut(pods, ordinal, unreachable, by: -1);
            }
        }, seed);
        return hasSecond;
    }

    private static void Restart(SimulatedContainers pods, Dice dice, int ordinal)
    {
        if (pods[ordinal].IsOn) pods[ordinal].PowerFailure();
        if (dice.OneIn(2)) pods.LoseVolume(ordinal);
        else pods.GiveNewAddress(ordinal);
        pods.Deployment.StaleMs = dice.Of(0, 0, 2000, 30_000);
        pods.Start(ordinal);
    }

    private static void Cut(SimulatedContainers pods, int ordinal, int[] others, int by)
    {
        foreach (int other in others)
        {
            pods.Machines.World.World.Network.Cut(pods[ordinal], pods[other], by);
            pods.Machines.World.World.Network.Cut(pods[other], pods[ordinal], by);
        }
    }

    // This has the effect of a rule that takes silence for emptiness.
    private static void ListOnly(SimulatedContainers pods, IEnumerable<int> ordinals) =>
        pods[0].Disk.Place(Deployment.PeersFile, Encoding.UTF8.GetBytes(string.Join(',', ordinals.Select(pods.Deployment.NameOf))));

    private static HashSet<string> ClustersOf(SimulatedContainers pods) =>
    [
        .. Enumerable.Range(0, Size).Select(ordinal => pods[ordinal].Disk.Peek("/data/machine.conf")).OfType<byte[]>()
            .Select(static file => Encoding.UTF8.GetString(file).Split('\n')[0]),
    ];
}
