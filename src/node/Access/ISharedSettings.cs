using System.Collections.Generic;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>Changes the users and options of the whole cluster. Each method replies to its session, usually after a wait.</summary>
public interface ISharedSettings
{
    /// <summary>Whether the changes of this client are for all nodes.</summary>
    bool Takes(Session session);

    void SetUser(Session session, string name, IReadOnlyList<string> rules);

    void DeleteUsers(Session session, IReadOnlyCollection<string> names);

    void ReplaceUsers(Session session, IReadOnlyDictionary<string, UserRights> rights);

    void SetOptions(Session session, IReadOnlyList<(OptionRow Row, string Text)> options);
}
