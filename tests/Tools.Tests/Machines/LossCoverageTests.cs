using System;
using System.Linq;
using System.Reflection;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A new <see cref="LossCode"/> needs a test with a <see cref="LossTrial"/> and a <see cref="TriesAttribute"/>.</summary>
public sealed class LossCoverageTests
{
    [Fact]
    public void Each_loss_has_a_trial() => Assert.Empty(Enum.GetValues<LossCode>().Except(
        from type in typeof(LossCoverageTests).Assembly.GetExportedTypes()
        from method in type.GetMethods()
        where method.GetCustomAttribute<FactAttribute>() is { Skip: null, Explicit: false }
        from code in method.GetCustomAttribute<TriesAttribute>()?.Codes ?? []
        select code));
}
