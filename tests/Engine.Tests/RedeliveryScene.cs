using System;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Engine.Tests;

/// <summary>The options of tests whose queues have any names.</summary>
internal static class RedeliveryScene
{
    public static Action<NodeOptions> OfAllLists(int windowMs) =>
        options => (options.RedeliveryWindowMs, options.RedeliveryLists) = (windowMs, JobLists.All);
}
