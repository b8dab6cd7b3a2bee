using System;
using System.Linq;

using Hexad.Host.Encryption;
using Hexad.Options;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>A timer, a signal and CONFIG SET can each load the certificates while another load is under way.</summary>
public sealed class TlsReloadTests : TlsScene
{
    [Fact]
    public void A_load_outlives_the_contexts_that_were_in_use_at_its_start()
    {
        TlsWork first = Work(TlsClientAuth.No), second = Work(TlsClientAuth.No);
        TlsContexts.Load(first, current: null, static path => path);
        var replaced = Assert.IsType<TlsContexts>(first.HostState);
        replaced.Dispose();
        TlsContexts.Load(second, replaced, static path => path);
        Assert.IsType<TlsContexts>(second.HostState).Dispose();
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Loads_that_overlap_all_succeed(string ground)
    {
        using ScriptedNode node = Start(ground);
        TlsSettings settings = Work(TlsClientAuth.No).Settings;
        TlsWork[] loads = [.. Enumerable.Range(0, 20).Select(_ => new TlsWork { Worker = Worker.State, Settings = settings })];
        node.Do(it => Array.ForEach(loads, it.Host.Submit));
        Assert.All(loads, load => Assert.Equal(("done", null), (node.Next(), load.Error)));
    }
}
