using System;
using System.Linq;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The batches of a first copy, of which one is in flight while the next is gathered.</summary>
public sealed class ImportBatchTests
{
    [Fact, Trait("length", "long")]
    public void A_batch_whose_connection_breaks_is_applied_once() => Play(static scene =>
    {
        const int LongRequestBytes = 100_000;
        // A part of a value that is missing or comes twice spoils its checksum.
        scene.Write([.. "abc".Select(static key => $"SET {key} {Convert.ToBase64String(Ambient.RandomBytes(1_500_000))}")]);
        scene.StartFollower();
        int longCount = 0;
        ((VirtualTool)scene.Follower).BeforeSend = (_, request) =>
        {
            if (request.Length > LongRequestBytes && ++longCount is 2 or 6)
                Array.ForEach(scene.Nodes, static node => Ask(node.Endpoint, "CLIENT KILL TYPE normal"));
        };
        scene.AwaitOutput(">>> Following");
        Assert.True(longCount > 6);
        Assert.All("abc", key => Assert.Equal(Ask(scene.Source.Endpoint, $"GET {key}"), Ask(scene.Cluster, $"GET {key}")));
        scene.CutOver(copies: 1);
    });
}
