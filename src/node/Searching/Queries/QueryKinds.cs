namespace Hexad.Searching;

/// <summary>The query of each command that works on documents.</summary>
internal static class QueryKinds
{
    public static IndexQuery? Create(string command) => command switch
    {
        "ft.search" => new SearchQuery(),
        "ft.aggregate" => new AggregateQuery(isHybrid: false),
        "ft.hybrid" => new AggregateQuery(isHybrid: true),
        "ft.spellcheck" => new SpellQuery(),
        "ft.info" => new InfoQuery(),
        "ft.tagvals" => new TagValuesQuery(),
        "ft.profile" => new ProfileQuery(),
        "ft.dropindex" or "ft.drop" => new DeletionQuery(isSingle: false),
        "ft.del" => new DeletionQuery(isSingle: true),
        "ft.get" => new DocumentsQuery(isSingle: true),
        "ft.mget" => new DocumentsQuery(isSingle: false),
        _ => null,
    };
}
