using System;
using System.Collections.Concurrent;
using System.Linq;
using System.Reflection;
using Hexad.ClusterTool;
using Xunit;
using Xunit.v3;

namespace Hexad.Tools.Tests;

/// <summary>
/// Names the losses that a test tries. The test fails unless, for each, a <see cref="LossTrial"/> has seen a verb report that code, and
/// has then gone on. <see cref="LossCoverageTests"/> demands such a test for every code.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TriesAttribute(params LossCode[] codes) : BeforeAfterTestAttribute
{
    private static readonly ConcurrentDictionary<(string Test, LossCode Code), bool> Tried = [];

    public LossCode[] Codes => codes;

    /// <summary>Notes a finished trial of the running test.</summary>
    public static void Note(LossCode code) => Tried[(TestContext.Current.Test!.UniqueID, code)] = true;

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        LossCode[] missing = [.. codes.Where(code => !Tried.ContainsKey((test.UniqueID, code)))];
        Assert.True(missing.Length == 0, $"The test has finished no {nameof(LossTrial)} of {string.Join(", ", missing)}.");
    }
}
