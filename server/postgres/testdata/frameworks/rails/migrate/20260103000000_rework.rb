class Rework < ActiveRecord::Migration[6.1]
  def change
    enable_extension "pgcrypto"
    rename_table :comments, :replies
    rename_column :replies, :author, :writer
    change_column_null :replies, :writer, false, "nobody"
    change_column_default :articles, :status, from: "draft", to: "new"
    remove_column :articles, :body, :text
    reversible { |way| way.up { change_column :articles, :price, :decimal, precision: 12, scale: 3 } }
    add_column :articles, :tags, :string, array: true, default: []
    add_column :articles, :extra, :jsonb, default: {}, null: false, comment: "Anything"
    add_index :articles, :extra, using: :gin
    add_index :replies, %i[article_id created_at], order: { created_at: :desc }
    create_table :readers, id: :uuid do |t|
      t.inet :address
      t.boolean :admin, default: false
      t.float :score, default: -1.5
      t.datetime :seen_at, default: -> { "CURRENT_TIMESTAMP" }
      t.references :favourite, polymorphic: true
    end
    create_join_table :articles, :readers
  end
end
