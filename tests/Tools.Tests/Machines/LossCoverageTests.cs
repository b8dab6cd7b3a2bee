using System;
using System.Linq;
using System.Reflection;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A new <see cref="LossCode"/> needs a test with a <see cref="LossTrial"/> and a <see cref="TriesAttribute"/>.</summary>
public sealed class LossCoverageTests
{
    private static readonly LossCode[] OnlyOfRestore = [LossCode.KeysReturn];

    [Fact]
    public void Each_loss_but_those_of_restore_has_a_trial() => Assert.Empty(Enum.GetValues<LossCode>().Except(OnlyOfRestore).Except(
        from type in typeof(LossCoverageTests).Assembly.GetExportedTypes()
        from method in type.GetMethods()
        where method.GetCustomAttribute<FactAttribute>() is { Skip: null, Explicit: false }
        from code in method.GetCustomAttribute<TriesAttribute>()?.Codes ?? []
        select code));
}
