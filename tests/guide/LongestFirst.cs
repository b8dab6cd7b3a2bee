using System;
using System.Collections.Generic;
using System.Linq;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(Hexad.Guide.LongestFirst))]

namespace Hexad.Guide;

/// <summary>Starts <see cref="OperationPagesTests"/> first, so that its minutes pass beside the other tests, and not after them.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
    [
        .. DefaultTestCollectionOrderer.Instance.OrderTestCollections(testCollections)
            .OrderByDescending(static it => it.TestCollectionDisplayName.Contains(nameof(OperationPagesTests), StringComparison.Ordinal)),
    ];
}
