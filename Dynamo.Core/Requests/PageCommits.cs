using Dynamo.Core.Buckets;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Requests;

/// <summary>Joins the own store's results for the items of a page into the one result that its coordination takes.</summary>
internal sealed class PageCommits
{
    private int _open;

    // The item that stands for the page: one with a dot if there is any, and of those the one with most siblings.
    private Applied? _first;
    private bool _isSynced = true;
    private string? _failure;
    private bool _isLate;
    private bool _mayHaveCommitted;

    /// <summary>Some item has no result yet.</summary>
    public bool IsOpen => _open > 0;

    public void Begun() => _open++;

    /// <param name="applied">Without a dot, the item alone is refused.</param>
    public void Ended(Applied applied, bool isSynced)
    {
        _open--;
        _isSynced &= isSynced;
        _mayHaveCommitted |= applied.Minted is not null;
        if (_first is null || RankOf(applied) > RankOf(_first)) _first = applied;
    }

    /// <inheritdoc cref="PutCoordination.NotMinted" path="/param"/>
    public void Failed(string reason, bool isLate, bool mayHaveCommitted)
    {
        _open--;
        _failure ??= reason;
        _isLate |= isLate;
        _mayHaveCommitted |= mayHaveCommitted;
    }

    /// <summary>A failed commit fails the page. The page counts as not stored only if no item can have been.</summary>
    public void Report(PutCoordination coordination, BucketOptions bucket, List<Effect> effects)
    {
        if (_failure is null) coordination.Minted(_first!, _isSynced, bucket, effects);
        else coordination.NotMinted(_failure, _isLate, effects, _mayHaveCommitted);
    }

    private static int RankOf(Applied applied) => applied.Minted is null ? 0 : applied.Versions.Siblings.Length + 1;
}
